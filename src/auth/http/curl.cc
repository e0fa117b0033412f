// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "auth/http/curl.h"

#include <dlfcn.h>
#include <openssl/err.h>
#include <openssl/ssl.h>

#include <mutex>

#include "auth/tls/trust.h"

namespace castellan::http {
namespace {

Result<Curl> load_curl() {
  void* library = ::dlopen("libcurl.so.4", RTLD_NOW | RTLD_LOCAL);
  const auto find = [library]<class Function>(Function& function, const char* name) {
    function = reinterpret_cast<Function>(::dlsym(library, name));
    return function != nullptr;
  };
  Curl curl{};
  if (!library || !find(curl.global_init, "curl_global_init") || !find(curl.init, "curl_easy_init") ||
      !find(curl.set, "curl_easy_setopt") || !find(curl.perform, "curl_easy_perform") ||
      !find(curl.get, "curl_easy_getinfo") || !find(curl.error_text, "curl_easy_strerror") ||
      !find(curl.cleanup, "curl_easy_cleanup") || !find(curl.append, "curl_slist_append") ||
      !find(curl.free_list, "curl_slist_free_all") || !find(curl.multi_init, "curl_multi_init") ||
      !find(curl.multi_set, "curl_multi_setopt") || !find(curl.multi_add, "curl_multi_add_handle") ||
      !find(curl.multi_remove, "curl_multi_remove_handle") || !find(curl.multi_perform, "curl_multi_perform") ||
      !find(curl.multi_poll, "curl_multi_poll") || !find(curl.multi_wakeup, "curl_multi_wakeup") ||
      !find(curl.multi_read, "curl_multi_info_read") || !find(curl.multi_cleanup, "curl_multi_cleanup")) {
    return fail(ErrorCode::INVALID_CONFIG, "libcurl cannot be loaded: {}. Install the package libcurl4", ::dlerror());
  }
  if (const CURLcode code = curl.global_init(CURL_GLOBAL_DEFAULT); code != CURLE_OK)
    return fail(ErrorCode::INVALID_CONFIG, "libcurl does not start: {}", curl.error_text(code));
  return curl;
}

int verify_curl_peer(int good, X509_STORE_CTX* check) {
  if (good) return good;
  const auto* ssl = static_cast<SSL*>(X509_STORE_CTX_get_ex_data(check, SSL_get_ex_data_X509_STORE_CTX_idx()));
  auto& peer = *static_cast<CurlPeer*>(SSL_CTX_get_app_data(SSL_get_SSL_CTX(ssl)));
  return tls::accept_as_java(check, peer.context->trusted, peer.refusal);
}

CURLcode set_up_curl_context(CURL*, void* native, void* data) {
  auto* context = static_cast<SSL_CTX*>(native);
  const CurlPeer& peer = *static_cast<CurlPeer*>(data);
  if (!peer.context->configure_client(context)) return CURLE_SSL_CIPHER;
  SSL_CTX_set_app_data(context, data);
  SSL_CTX_set_verify(context, SSL_VERIFY_PEER, verify_curl_peer);
  if (!peer.context->checks_host) return CURLE_OK;
  const std::string host = peer.host.substr(0, peer.host.find_last_not_of('.') + 1);
  X509_VERIFY_PARAM* parameters = SSL_CTX_get0_param(context);
  const bool is_set = !host.empty() && (X509_VERIFY_PARAM_set1_ip_asc(parameters, host.c_str()) == 1 ||
                                        X509_VERIFY_PARAM_set1_host(parameters, host.c_str(), 0) == 1);
  ERR_clear_error();
  return is_set ? CURLE_OK : CURLE_URL_MALFORMAT;
}

}  // namespace

Result<Curl> loaded_curl() {
  static std::mutex mutex;
  static std::optional<Curl> curl;
  const std::lock_guard lock(mutex);
  if (!curl) {
    TRY(curl, load_curl());
  }
  return *curl;
}

CURLcode check_peer(const Curl& curl, CURL* handle, CurlPeer& peer) {
  CURLcode code = CURLE_OK;
  const auto set = [&](CURLoption option, auto value) {
    if (code == CURLE_OK) code = curl.set(handle, option, value);
  };
  // This option fails unless libcurl uses OpenSSL.
  if (peer.context) set(CURLOPT_SSL_CTX_FUNCTION, set_up_curl_context);
  if (peer.context) set(CURLOPT_SSL_CTX_DATA, &peer);
  set(CURLOPT_CAINFO, nullptr);
  set(CURLOPT_CAPATH, nullptr);
  set(CURLOPT_SSL_VERIFYHOST, 0L);
  return code;
}

}  // namespace castellan::http
