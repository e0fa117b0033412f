// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// GSSAPI (RFC 4752) by MIT Kerberos. Tokens go back and forth until the context stands; then the server offers its
// security layers, sealed, and the client chooses. Kafka has only the one that does nothing.
//
// These options of Krb5LoginModule apply: principal, keyTab, useKeyTab, useTicketCache, ticketCache, serviceName.
// With a keytab the library gets new tickets by itself. With both, a valid ticket in the cache goes first.

#include <gssapi/gssapi_ext.h>
#include <gssapi/gssapi_krb5.h>
#include <netdb.h>

#include <mutex>

#include "auth/sasl/kerberos_config.h"
#include "auth/sasl/kerberos_names.h"
#include "auth/sasl/mechanism.h"
#include "common/base/words.h"

namespace castellan::sasl {
namespace {

constexpr std::string_view no_security_layer{"\1\0\0\0", 4};

OM_uint32 delete_context(OM_uint32* minor, gss_ctx_id_t* context) {
  return gss_delete_sec_context(minor, context, nullptr);
}

template <class T, OM_uint32 (*release)(OM_uint32*, T*)>
struct Held {
  Held() = default;
  Held(const Held&) = delete;
  ~Held() { reset(); }
  void reset() {
    OM_uint32 ignored = 0;
    release(&ignored, &value);
  }
  T value{};
};
using GssName = Held<gss_name_t, gss_release_name>;
using GssCredential = Held<gss_cred_id_t, gss_release_cred>;
using GssContext = Held<gss_ctx_id_t, delete_context>;
struct GssOutput : Held<gss_buffer_desc, gss_release_buffer> {
  std::string text() const {
    return value.value ? std::string(static_cast<const char*>(value.value), value.length) : "";
  }
};

gss_buffer_desc gss_input(std::string_view bytes) { return {bytes.size(), const_cast<char*>(bytes.data())}; }

// Calls a function of the library. True: it is complete, and wants no more tokens.
template <class... Parameters>
Result<bool> gss(OM_uint32 (*function)(OM_uint32*, Parameters...), std::type_identity_t<Parameters>... arguments) {
  OM_uint32 minor = 0, ignored = 0, more = 0;
  const OM_uint32 major = function(&minor, arguments...);
  if (!GSS_ERROR(major)) return !(major & GSS_S_CONTINUE_NEEDED);
  const bool particular = major == GSS_S_FAILURE || major == GSS_S_NO_CRED;
  GssOutput why;
  gss_display_status(&ignored, particular ? minor : major, particular ? GSS_C_MECH_CODE : GSS_C_GSS_CODE, nullptr,
                     &more, &why.value);
  return fail(login_failed, "Kerberos: {}", words::printable(why.text(), 400));
}

Result<void> acquire(GssCredential& credential, const std::string& principal, gss_cred_usage_t usage,
                     const config::ConfigMap& places, OM_uint32* seconds_left = nullptr) {
  credential.reset();
  GssName name;
  auto text = gss_input(principal);
  if (!principal.empty() && principal != "*")
    TRY_VOID(gss(gss_import_name, &text, GSS_KRB5_NT_PRINCIPAL_NAME, &name.value));
  std::vector<gss_key_value_element_desc> elements;
  for (const auto& [key, value] : places) {
    if (!value.empty()) elements.push_back({key.c_str(), value.c_str()});
  }
  const gss_key_value_set_desc store{static_cast<OM_uint32>(elements.size()), elements.data()};
  TRY_VOID(gss(gss_acquire_cred_from, name.value, GSS_C_INDEFINITE, gss_mech_set_krb5, usage,
               elements.empty() ? nullptr : &store, &credential.value, nullptr, seconds_left));
  return {};
}

Result<std::string> sealed_layer(const GssContext& context) {
  auto plain = gss_input(no_security_layer);
  GssOutput sealed;
  TRY_VOID(gss(gss_wrap, context.value, 0, GSS_C_QOP_DEFAULT, &plain, nullptr, &sealed.value));
  return sealed.text();
}

Result<void> check_layer(const GssContext& context, std::string_view message) {
  auto sealed = gss_input(message);
  GssOutput plain;
  TRY_VOID(gss(gss_unwrap, context.value, &sealed, &plain.value, nullptr, nullptr));
  if (plain.value.length >= no_security_layer.size() && (plain.text().front() & no_security_layer.front())) return {};
  return fail(login_failed, "Kerberos: the other side wants a security layer");
}

struct KerberosService {
  GssCredential credential;
  KerberosNames names;
};

class KerberosExchange final : public Exchange {
 public:
  explicit KerberosExchange(std::shared_ptr<const KerberosService> service) : service_(std::move(service)) {}

  Result<std::string> step(std::string_view message, WallTime) override {
    if (client_.empty()) {
      auto input = gss_input(message);
      GssName client;
      GssOutput output, name;
      TRY(const bool stands, gss(gss_accept_sec_context, &context_.value, service_->credential.value, &input, nullptr,
                                 &client.value, nullptr, &output.value, nullptr, nullptr, nullptr));
      if (!stands) return fail(login_failed, "Kerberos: its first message is no ticket");
      TRY_VOID(gss(gss_display_name, client.value, &name.value, nullptr));
      client_ = name.text();
      if (output.value.length > 0) return output.text();
    }
    if (!std::exchange(offered_, true)) return sealed_layer(context_);
    TRY_VOID(check_layer(context_, message));
    TRY(const auto user, service_->names.user_of(client_));
    identity = {"User:" + user};
    return "";
  }

 private:
  std::shared_ptr<const KerberosService> service_;
  GssContext context_;
  std::string client_;
  bool offered_ = false;
};

// A name stays as it is; a numeric address is looked up.
std::string name_of_host(const std::string& host) {
  const addrinfo hints{.ai_flags = AI_NUMERICHOST};
  addrinfo* address = nullptr;
  if (::getaddrinfo(host.c_str(), nullptr, &hints, &address) != 0) return host;
  char name[NI_MAXHOST];
  const bool found = ::getnameinfo(address->ai_addr, address->ai_addrlen, name, sizeof name, nullptr, 0, 0) == 0;
  ::freeaddrinfo(address);
  return found ? words::lower_case(name) : host;
}

struct KerberosAccount {
  std::string principal, service;
  config::ConfigMap places;
  std::optional<config::ConfigMap> preferred_cache;
  std::mutex mutex;  // two who find the cache empty would both fill it, and wipe each other's tickets
};

class KerberosAttempt final : public Attempt {
 public:
  KerberosAttempt(std::shared_ptr<KerberosAccount> account, const std::string& host)
      : account_(std::move(account)), host_(words::lower_case(host)) {}

  Result<std::optional<std::string>> step(std::string_view challenge) override {
    if (!stands_) return establish(challenge);
    if (std::exchange(chosen_, true)) return std::nullopt;
    TRY_VOID(check_layer(context_, challenge));
    return sealed_layer(context_);
  }

 private:
  Result<std::string> establish(std::string_view challenge) {
    const std::lock_guard lock(account_->mutex);
    if (target_.value) return advance(challenge);
    const auto& cache = account_->preferred_cache;
    OM_uint32 seconds_left = 0;
    if (!cache || !acquire(credential_, account_->principal, GSS_C_INITIATE, *cache, &seconds_left) ||
        seconds_left == 0)
      TRY_VOID(acquire(credential_, account_->principal, GSS_C_INITIATE, account_->places));
    // First the host as it is spelled, as Java asks for it; then what the library makes of it with the name server.
    if (auto ticket = begin(account_->service + '/' + name_of_host(host_) + '@', GSS_KRB5_NT_PRINCIPAL_NAME))
      return ticket;
    return begin(account_->service + '@' + host_, GSS_C_NT_HOSTBASED_SERVICE);
  }

  Result<std::string> begin(const std::string& service, gss_OID form) {
    auto name = gss_input(service);
    target_.reset();
    context_.reset();
    TRY_VOID(gss(gss_import_name, &name, form, &target_.value));
    return advance({});
  }

  Result<std::string> advance(std::string_view challenge) {
    auto input = gss_input(challenge);
    GssOutput output;
    TRY(stands_, gss(gss_init_sec_context, credential_.value, &context_.value, target_.value, gss_mech_krb5,
                     GSS_C_MUTUAL_FLAG | GSS_C_INTEG_FLAG | GSS_C_SEQUENCE_FLAG, 0, nullptr, &input, nullptr,
                     &output.value, nullptr, nullptr));
    return output.text();
  }

  std::shared_ptr<KerberosAccount> account_;
  std::string host_;
  GssCredential credential_;
  GssName target_;
  GssContext context_;
  bool stands_ = false, chosen_ = false;
};

std::string keytab_of(const LoginModule& module) {
  const std::string path = module.option("keyTab");
  return path.starts_with("file:") ? path.substr(path.find(':') + 1) : path;
}

}  // namespace

Result<Acceptor> kerberos_acceptor(const Setup& setup) {
  constexpr config::ListKey rules = "sasl.kerberos.principal.to.local.rules";
  use_kerberos_configuration();
  auto names = KerberosNames::parse(setup.settings.list(rules), default_kerberos_realm());
  if (!names) return setup.settings.refuse(rules, names.error().message);
  auto service = std::make_shared<KerberosService>();
  service->names = std::move(*names);
  const std::string principal = setup.module.option("principal"), keytab = keytab_of(setup.module);
  if (const auto got =
          acquire(service->credential, principal, GSS_C_ACCEPT, {{"keytab", keytab}, {"rcache", replay_cache_name()}});
      !got) {
    return fail(ErrorCode::INVALID_CONFIG, "the JAAS options principal={} and keyTab={}: {}", principal, keytab,
                got.error().message);
  }
  Acceptor acceptor{.begin = [service] { return std::make_unique<KerberosExchange>(service); }};
  // Other mechanisms and listeners work without the replay cache, so its error is only logged, once.
  if (auto cache = check_replay_cache(); !cache)
    acceptor.keep_up = [error = std::make_shared<Result<void>>(std::move(cache))] { return std::exchange(*error, {}); };
  return acceptor;
}

Result<Initiator> kerberos_initiator(const Setup& setup) {
  constexpr config::TextKey key = "sasl.kerberos.service.name";
  use_kerberos_configuration();
  auto account = std::make_shared<KerberosAccount>();
  account->principal = setup.module.option("principal");
  account->service = setup.module.option("serviceName", setup.settings.text(key));
  if (account->service.empty())
    return setup.settings.refuse(
        key, "Kerberos has no service name. Set sasl.kerberos.service.name, or serviceName in the JAAS entry");
  if (setup.module.is_set("useKeyTab")) {
    account->places = {{"client_keytab", keytab_of(setup.module)}, {"ccache", "MEMORY:" + random_text(16)}};
    if (setup.module.is_set("useTicketCache"))
      account->preferred_cache = config::ConfigMap{{"ccache", setup.module.option("ticketCache")}};
  } else if (setup.module.is_set("useTicketCache")) {
    account->places = {{"ccache", setup.module.option("ticketCache")}};
  } else {
    return fail(ErrorCode::INVALID_CONFIG,
                "Krb5LoginModule needs useKeyTab=true or useTicketCache=true: nobody can be asked for a password");
  }
  return [account](const std::string& host) { return std::make_unique<KerberosAttempt>(account, host); };
}

}  // namespace castellan::sasl
