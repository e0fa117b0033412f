// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The parts of state.json (server/web_ui/state.h), and what they share. Pure.

#pragma once

#include <nlohmann/json.hpp>

#include "server/web_ui/log_survey.h"
#include "server/web_ui/problems.h"
#include "server/web_ui/query.h"
#include "server/web_ui/topic_health.h"

namespace castellan::web_ui {

using Json = nlohmann::json;

// state_parts.cc
std::string clipped(const std::string& text, size_t max_text_bytes = 300);
// Replaces bytes that are not UTF-8.
std::string json_text(const Json& json);
// A group id can be longer than the head of a request, so queries name a group by this key.
std::string group_key(const std::string& id);
bool matches(const std::string& name, const std::string& filter);
// The part of a list that the query asks for; the last one when the list has become shorter than that.
Json window(const Query& query, const std::string& key, size_t count, const std::function<Json(size_t)>& row);
Json ids_json(std::span<const NodeId> nodes);
Json notes_json(const std::set<std::string>& notes);

// state_topics.cc
Json topics_json(const TopicHealth& health, const Logs& logs, const Problems& problems, const Query& query);
Json problems_json(const Problems& problems, const Query& query);
// Null before the first round.
Json storage_json(const Logs& logs, const Query& query, MonotonicTime now);
// Between brokers, and between the log directories of one broker.
Json reassignments_json(const image::Image& image, const Logs& logs, const Query& query);

}  // namespace castellan::web_ui
