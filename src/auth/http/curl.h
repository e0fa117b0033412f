// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// libcurl, and its use of a tls::Context.
//
// libcurl is loaded on first use instead of being linked. It brings some twenty libraries, whose loading would add to
// the start time and the memory of every node and every tool.
//
// Any thread.

#pragma once

#include <curl/curl.h>

#include "auth/tls/context.h"

namespace castellan::http {

struct Curl {
  decltype(&curl_global_init) global_init;
  decltype(&curl_easy_init) init;
  decltype(&curl_easy_setopt) set;
  decltype(&curl_easy_perform) perform;
  decltype(&curl_easy_getinfo) get;
  decltype(&curl_easy_strerror) error_text;
  decltype(&curl_easy_cleanup) cleanup;
  decltype(&curl_slist_append) append;
  decltype(&curl_slist_free_all) free_list;
  decltype(&curl_multi_init) multi_init;
  decltype(&curl_multi_setopt) multi_set;
  decltype(&curl_multi_add_handle) multi_add;
  decltype(&curl_multi_remove_handle) multi_remove;
  decltype(&curl_multi_perform) multi_perform;
  decltype(&curl_multi_poll) multi_poll;
  decltype(&curl_multi_wakeup) multi_wakeup;
  decltype(&curl_multi_info_read) multi_read;
  decltype(&curl_multi_cleanup) multi_cleanup;
};

// INVALID_CONFIG names the package to install. A later call tries again, because descriptors may have been lacking.
Result<Curl> loaded_curl();

// The server of a connection. It outlives that connection, which may be kept for later requests.
struct CurlPeer {
  tls::ContextPtr context;  // If it is null, only plain HTTP works.
  std::string host;
  std::string refusal;  // It says why the certificate was refused.
};

// It replaces libcurl's trust and its check of the host name by the rules that a listener has.
CURLcode check_peer(const Curl& curl, CURL* handle, CurlPeer& peer);

}  // namespace castellan::http
