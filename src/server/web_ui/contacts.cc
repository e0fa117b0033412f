// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "server/web_ui/contacts.h"

#include "common/base/address_text.h"
#include "protocol/wire/api.h"
#include "protocol/wire/codec.h"
#include "protocol/wire/messages/api_versions_response.h"

namespace castellan::page {
namespace {

constexpr std::chrono::milliseconds silent_after{900};
constexpr std::chrono::seconds probe_timeout{5}, pause_after_failure{1};

Standing silence_of(const io::Endpoint& address) {
  return {Reach::silent, fmt::format("{} does not answer", address_text(address.host, address.port))};
}

Standing standing_after(const Error& error, const io::Endpoint& address) {
  if (error.code == ErrorCode::REQUEST_TIMED_OUT) return silence_of(address);
  return {error.code == ErrorCode::BROKER_NOT_AVAILABLE ? Reach::down : Reach::unreachable, error.message};
}

}  // namespace

void Contacts::tick(const std::map<NodeId, io::Endpoint>& addresses, MonotonicTime now) {
  std::erase_if(contacts_, [&](const auto& known) {
    const auto found = addresses.find(known.first);
    if (found != addresses.end() && found->second == known.second->address) return false;
    lose(*known.second, {Reach::unreachable, "it has left its address"});
    return true;
  });
  for (const auto& [node, address] : addresses) {
    ContactPtr& contact = contacts_[node];
    if (!contact) contact = std::make_shared<Contact>(Contact{.address = address});
    if (!contact->probed && now >= contact->next_probe) probe(contact, now);
    if (contact->probed && now - *contact->probed > silent_after) lose(*contact, silence_of(address));
  }
}

const Standing* Contacts::standing(NodeId node) const {
  const auto found = contacts_.find(node);
  return found == contacts_.end() ? nullptr : &found->second->standing;
}

void Contacts::probe(const ContactPtr& contact, MonotonicTime now) {
  using Versions = wire::ApiVersionsResponse;
  contact->probed = now;
  const auto on_answer = [this, contact, now](const Result<Bytes>& body) {
    contact->probed.reset();
    const auto offered =
        body ? wire::decode_exactly<Versions>(0, *body, wire::DecodeMode::LENIENT) : unexpected(body.error());
    if (!offered) {
      if (contact->standing.is_lost()) contact->next_probe = now + pause_after_failure;
      return lose(*contact, standing_after(offered.error(), contact->address));
    }
    contact->standing = {Reach::answers};
    contact->versions.clear();
    for (const auto& api : offered->api_keys) contact->versions[api.api_key] = api.max_version;
    send_next(contact);
  };
  channel_.send(contact->address, Versions::info().key, 0, {}, probe_timeout, on_answer);
}

void Contacts::lose(Contact& contact, Standing standing) {
  contact.standing = std::move(standing);
  const auto error = fail(ErrorCode::NETWORK_EXCEPTION, "{}", contact.standing.why);
  if (const auto question = std::exchange(contact.under_way, nullptr)) question->done(error);
  for (const Question& question : std::exchange(contact.waiting, {})) question.done(error);
}

void Contacts::ask(NodeId node, Question question) {
  const auto found = contacts_.find(node);
  if (found == contacts_.end()) return question.done(fail(ErrorCode::NETWORK_EXCEPTION, "its address is not known"));
  const ContactPtr& contact = found->second;
  if (contact->standing.is_lost())
    return question.done(fail(ErrorCode::NETWORK_EXCEPTION, "{}", contact->standing.why));
  contact->waiting.push_back(std::move(question));
  send_next(contact);
}

void Contacts::send_next(const ContactPtr& contact) {
  while (contact->standing.reach == Reach::answers && !contact->under_way && !contact->waiting.empty()) {
    const auto question = std::make_shared<Question>(std::move(contact->waiting.front()));
    contact->waiting.pop_front();
    if (const auto sent = send(contact, question); !sent) question->done(unexpected(sent.error()));
  }
}

Result<void> Contacts::send(const ContactPtr& contact, const std::shared_ptr<Question>& question) {
  const wire::ApiInfo* api = wire::find_api(question->api_key);
  const auto offered = contact->versions.find(question->api_key);
  if (offered == contact->versions.end())
    return fail(ErrorCode::UNSUPPORTED_VERSION, "it does not serve {}", api->name);
  const int16_t version = std::min(offered->second, question->terms.highest_version);
  wire::Writer writer;
  TRY_VOID(wire::encode_message(*api->request, question->request.get(), version, writer));
  contact->under_way = question;
  const auto on_answer = [this, contact, question, api, version](const Result<Bytes>& body) {
    if (contact->under_way != question) return;  // given up
    contact->under_way = nullptr;
    const auto response = api->response->create();
    const auto decode = [&]() -> Result<const void*> {
      if (!body) return unexpected(body.error());
      wire::Reader reader(*body, wire::DecodeMode::LENIENT);
      TRY_VOID(wire::decode_message(*api->response, response.get(), version, reader));
      return response.get();
    };
    question->done(decode());
    send_next(contact);
  };
  channel_.send(contact->address, question->api_key, version, writer.take_bytes(), question->terms.patience, on_answer);
  return {};
}

}  // namespace castellan::page
