// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// TLS, SASL and the authorizer: loads each listener's settings as the node does.

#include <fmt/ranges.h>
#include <openssl/x509v3.h>

#include "auth/java_compat/providers.h"
#include "auth/sasl/login.h"
#include "auth/sasl/mechanism.h"
#include "auth/sasl/session.h"
#include "auth/tls/tls_transport.h"
#include "common/base/principal.h"
#include "common/base/upper_case.h"
#include "common/base/words.h"
#include "common/config/dynamic_listeners.h"
#include "server/node/listeners/host_names.h"
#include "server/node/security/http_security.h"
#include "server/node/security/own_principal.h"
#include "tools/doctor/checks.h"

namespace castellan::cli::doctor {
namespace {

constexpr int64_t day_ms = 86'400'000;
constexpr int64_t expiry_warning_days = 14;  // as the alert CastellanCertificateExpires

// An expired certificate in a truststore is often a predecessor that nobody uses, so it is only a warning.
void check_validity(const X509* certificate, const std::string& where, Severity if_invalid, WallTime now,
                    Report& report) {
  const std::string what = fmt::format("The certificate of {} in {}", tls::subject_of(certificate), where);
  const int64_t left = tls::good_until(certificate).milliseconds - now.milliseconds;
  constexpr std::string_view renew = "Replace it. A running node reloads the file without a restart";
  time_t seconds = now.milliseconds / 1000;
  if (left < 0) {
    report.add(if_invalid, "certificate-expiry", fmt::format("{} expired {} days ago", what, -left / day_ms), renew);
  } else if (X509_cmp_time(X509_get0_notBefore(certificate), &seconds) > 0) {
    report.add(if_invalid, "certificate-expiry", what + " is not valid yet",
               "Check the clocks of this machine and of the CA");
  } else if (left < expiry_warning_days * day_ms) {
    report.warning("certificate-expiry", fmt::format("{} expires in less than {} days", what, left / day_ms + 1),
                   renew);
  }
}

bool certifies_host(X509* certificate, const std::string& host) {
  if (config::is_ipv4(host) || config::is_ipv6(host)) return X509_check_ip_asc(certificate, host.c_str(), 0) == 1;
  // Java also accepts a wildcard before a single label.
  const size_t dot = host.find('.');
  if (dot != std::string::npos && tls::alternative_names(certificate).contains("DNS:*" + host.substr(dot))) return true;
  return X509_check_host(certificate, host.data(), host.size(), 0, nullptr) == 1;
}

// The issuer at which the node's chain ends, if neither the chain nor the truststore has that issuer's certificate.
std::optional<std::string> missing_issuer(const tls::Context& context) {
  if (context.keys.empty() || context.keys.front().chain.empty()) return std::nullopt;
  const auto& chain = context.keys.front().chain;
  for (const auto& certificate : chain) {
    const auto is_its_issuer = [&](const tls::Certificate& issuer) {
      return X509_check_issued(issuer.get(), certificate.get()) == X509_V_OK;
    };
    if (std::ranges::any_of(context.trusted, is_its_issuer)) return std::nullopt;
    if (std::ranges::none_of(chain, is_its_issuer))
      return tls::distinguished_name(X509_get_issuer_name(certificate.get()));
  }
  return std::nullopt;
}

class ListenerChecks {
 public:
  ListenerChecks(const Subject& subject, std::string name, Report& report)
      : subject_(subject), config_(subject.config), name_(std::move(name)), report_(report) {
    accepts_ = std::ranges::contains(config_.listeners, name_, &config::Listener::name);
    if (name_ == upper_case(config_.controller_listener_names.front()))
      mechanism_key_ = "sasl.mechanism.controller.protocol";
    else if (config_.is_broker && name_ == config_.inter_broker_listener_name)
      mechanism_key_ = "sasl.mechanism.inter.broker.protocol";
  }

  // How the node connects to this listener of other nodes. None after an error.
  std::optional<io::ClientTransportFactory> run() {
    if (!accepts_ && !connects()) return std::nullopt;
    const std::string_view protocol = config::security_protocol_name(config_.protocol_of_listener.at(name_));
    const auto settings = security_settings();
    if (!settings) return std::nullopt;  // check_settings() has reported it
    const bool has_sasl = protocol.starts_with("SASL");
    const bool tls_loads = !protocol.ends_with("SSL") || load_tls(*settings, has_sasl);
    const bool sasl_loads = !has_sasl || load_sasl(*settings);
    if (!tls_loads || !sasl_loads) return std::nullopt;
    if (mechanism_key_.contains("controller")) check_principal();
    if (connects()) identity_ = identity_with(*settings, has_sasl);
    return transport_;
  }

  void run_for_http() {
    accepts_ = true;
    if (const auto settings = security_settings()) load_tls(*settings, /*under_sasl=*/true);
  }

  // After run(). See Subject::identity_at_controllers.
  const std::string& identity() const { return identity_; }

 private:
  bool connects() const { return !mechanism_key_.empty(); }

  Result<config::SecuritySettings> security_settings() const {
    config::ConfigMap given =
        config::security_settings_in(config_, subject_.stored.image.configs.of_broker(config_.node_id), name_);
    given.insert(config_.given.begin(), config_.given.end());
    return config::SecuritySettings::of(java_compat::resolve_providers_leniently(std::move(given)), name_);
  }

  std::string identity_with(const config::SecuritySettings& settings, bool has_sasl) const {
    if (has_sasl) {
      const auto user = sasl::own_user_name(config_.values.text(mechanism_key_), settings);
      return user ? fmt::format(". This node is User:{}", *user) : "";
    }
    const bool is_asked = context_ && (!accepts_ || context_->client_auth != tls::Context::ClientAuth::none);
    if (!is_asked || context_->keys.empty()) return fmt::format(". This node is {}", anonymous_principal);
    // The other side applies its own settings, which are usually the same.
    const std::string subject = tls::subject_of(context_->keys.front().chain.front().get());
    const auto rules = tls::PrincipalRules::parse(settings.text("ssl.principal.mapping.rules"));
    const auto name = rules ? rules->apply(subject) : unexpected(rules.error());
    return fmt::format(". This node is User:{} by its certificate, if that listener has ssl.client.auth",
                       name.value_or(subject));
  }

  void report_mutual_refusal(const Error& error) {
    std::string problem = fmt::format("Listener {}: two nodes with this keystore and truststore refuse each other: {}",
                                      name_, error.message);
    std::string remedy = "Add the CA of the nodes' certificates to the truststore, and use valid certificates";
    if (error.cause == Cause::certificate_purpose) {
      remedy =
          "Nodes are both servers and clients. Issue certificates whose extended key usage has serverAuth and "
          "clientAuth";
    } else if (const auto issuer = missing_issuer(*context_)) {
      problem += fmt::format(". The certificate of the issuer {} is in neither store", *issuer);
      remedy = fmt::format(
          "If {} is an intermediate CA, append its certificate to the chain in the keystore. If it is a root CA, add "
          "it to the truststore",
          *issuer);
    }
    report_.error("tls", problem, remedy);
  }

  bool load_tls(const config::SecuritySettings& settings, bool under_sasl) {
    const auto loaded = tls::Context::load(settings, {accepts_, connects(), under_sasl});
    if (!loaded) {
      report_.error("tls", fmt::format("Listener {}: {}", name_, loaded.error().message),
                    "Correct the listener's keystore, truststore and passwords. See doc/operations/security.md");
      return false;
    }
    context_ = *loaded;
    transport_ = [context = context_](int socket, const std::string& host) {
      return tls::connecting_transport(context, socket, host);
    };
    const WallTime now = subject_.environment.clock.wall();
    const auto store = [&](config::TextKey key, config::TextKey inline_key) {
      return settings.text(key).empty() ? settings.name_of(inline_key) : settings.text(key);
    };
    for (const tls::KeyEntry& entry : context_->keys) {
      for (const auto& certificate : entry.chain)
        check_validity(certificate.get(), store("ssl.keystore.location", "ssl.keystore.certificate.chain"),
                       Severity::error, now, report_);
    }
    for (const auto& certificate : context_->trusted)
      check_validity(certificate.get(), store("ssl.truststore.location", "ssl.truststore.certificates"),
                     Severity::warning, now, report_);
    if (accepts_) check_host_names();
    check_principal_rules();
    if (const auto tried = accepts_ && connects() ? tls::try_handshake(context_, context_) : Result<void>(); !tried)
      report_mutual_refusal(tried.error());
    return true;
  }

  void check_principal_rules() {
    if (!context_->rules || context_->client_auth == tls::Context::ClientAuth::none) return;
    for (const std::string& pattern : context_->rules->unanchored()) {
      report_.warning(
          "principal-rules",
          fmt::format("Listener {}: the pattern {} of ssl.principal.mapping.rules can give other principals "
                      "than under Apache Kafka 4.4 or Castellan 1.2, which match it a second time",
                      name_, pattern),
          fmt::format("Check that the ACLs, quotas and super.users have the names that a match of the whole "
                      "subject gives. Then write ^(?:{})$, which gives those names in every release",
                      pattern));
    }
  }

  void check_host_names() {
    if (!context_->checks_host || context_->keys.empty()) return;
    for (const auto* listeners : {&config_.advertised_broker_listeners, &config_.advertised_controller_listeners}) {
      const auto advertised = std::ranges::find(*listeners, name_, &config::Listener::name);
      if (advertised == listeners->end() || (advertised->host.empty() && subject_.offline)) continue;
      const std::string host = advertised->host.empty() ? node::own_host_name() : advertised->host;
      const auto certifies = [&](const tls::KeyEntry& entry) {
        return certifies_host(entry.chain.front().get(), host);
      };
      if (std::ranges::any_of(context_->keys, certifies)) continue;
      const X509* own = context_->keys.front().chain.front().get();
      report_.add(
          connects() ? Severity::error : Severity::warning, "certificate-name",
          fmt::format("Listener {} advertises {}, but the certificate of {} has only these names: [{}]", name_, host,
                      tls::subject_of(own), fmt::join(tls::alternative_names(own), ", ")),
          fmt::format("Issue a certificate with {} as a subject alternative name, or advertise one of its names",
                      host));
    }
  }

  // A missing login module is left to offer_of().
  Result<void> check_token_kind(const config::SecuritySettings& settings) {
    const auto module = sasl::login_module(settings, "OAUTHBEARER");
    if (!module || module->name.empty()) return {};
    TRY(const bool is_signed, sasl::takes_signed_tokens(settings, *module));
    constexpr config::TextKey handler = "sasl.server.callback.handler.class";
    if (!is_signed || !settings.text(handler).empty()) return {};
    report_.warning("sasl",
                    fmt::format("Listener {}: this release accepts only signed tokens, but Apache Kafka and Castellan "
                                "1.2 accept only unsigned ones with these settings",
                                name_),
                    fmt::format("Give all clients and nodes signed tokens, and set {} to "
                                "org.apache.kafka.common.security.oauthbearer.OAuthBearerValidatorCallbackHandler",
                                settings.own_name(handler)));
    return {};
  }

  bool load_sasl(const config::SecuritySettings& settings) {
    const auto enabled = settings.list("sasl.enabled.mechanisms");
    // Setting these two up can contact an identity provider or a KDC.
    const auto needs_server = [](std::string_view name) { return name == "OAUTHBEARER" || name == "GSSAPI"; };
    const auto refuse = [this](std::string_view problem) {
      report_.error(
          "sasl", fmt::format("Listener {}: {}", name_, problem),
          fmt::format(
              "Check sasl.enabled.mechanisms, sasl.mechanism.* and listener.name.{}.MECHANISM.sasl.jaas.config. "
              "With a JAAS file, run the doctor with the node's KAFKA_OPTS",
              words::lower_case(name_)));
      return false;
    };
    if (accepts_ && std::ranges::contains(enabled, "OAUTHBEARER")) {
      if (const auto chosen = check_token_kind(settings.of_mechanism("OAUTHBEARER")); !chosen)
        return refuse(chosen.error().message);
    }
    if (subject_.offline && std::ranges::any_of(enabled, needs_server)) return false;
    const io::Clock& clock = subject_.environment.clock;
    if (accepts_) {
      if (const auto offer = sasl::offer_of(settings, {}, clock); !offer) return refuse(offer.error().message);
    }
    if (!connects()) return true;
    const std::string& mechanism = config_.values.text(mechanism_key_);
    if (accepts_ && !std::ranges::contains(enabled, mechanism))
      return refuse(fmt::format("{} is {}, but the listener enables only {}", mechanism_key_, mechanism,
                                fmt::join(enabled, ", ")));
    if (subject_.offline && needs_server(mechanism)) return false;
    auto login = sasl::with_login(transport_, mechanism, settings, clock);
    if (!login) return refuse(fmt::format("{}={}: {}", mechanism_key_, mechanism, login.error().message));
    transport_ = std::move(*login);
    check_scram_user(mechanism, settings);
    return true;
  }

  // This is only a warning, because the metadata of a node that was down can be outdated.
  void check_scram_user(const std::string& mechanism, const config::SecuritySettings& settings) {
    const StoredMetadata& stored = subject_.stored;
    if (!mechanism.starts_with("SCRAM-") || !stored.has_records || !stored.corruption.empty()) return;
    const auto user = sasl::own_user_name(mechanism, settings);
    const int8_t number = mechanism.ends_with("256") ? 1 : 2;
    if (!user || stored.image.scram.find(image::ScramUser{number, *user}) != nullptr) return;
    report_.warning("sasl",
                    fmt::format("Listener {}: this node logs in as {}, but its metadata has no {} credential for that "
                                "user, so other nodes refuse it",
                                name_, *user, mechanism),
                    "Create the credential with kafka-configs.sh --alter --entity-type users. Format a new cluster "
                    "with --add-scram");
  }

  void check_principal() {
    const auto principal = node::own_principal(config_, name_, context_);
    if (!principal || node::may_act_in_cluster(config_, *principal, subject_.stored.image)) return;
    // A broker cannot know the controllers' super.users. check_quorum() sees whether they refuse it.
    if (!config_.is_controller) return;
    report_.error("authorization",
                  fmt::format("This node is {} on listener {}, and the authorizer denies that principal CLUSTER_ACTION",
                              *principal, name_),
                  fmt::format("Add {} to super.users on every node", *principal));
  }

  const Subject& subject_;
  const config::ServerConfig& config_;
  const std::string name_;
  Report& report_;
  bool accepts_ = false;
  config::TextKey mechanism_key_;  // empty: the node does not connect to this listener
  tls::ContextPtr context_;
  io::ClientTransportFactory transport_;
  std::string identity_;
};

}  // namespace

void check_security(Subject& subject, Report& report) {
  const config::ServerConfig& config = subject.config;
  if (node::serves_https(config)) ListenerChecks(subject, std::string(node::http_listener_name), report).run_for_http();
  for (const auto& [name, protocol] : config.protocol_of_listener) {
    ListenerChecks checks(subject, name, report);
    const auto transport = checks.run();
    if (name == upper_case(config.controller_listener_names.front())) {
      subject.to_controllers = transport;
      subject.identity_at_controllers = checks.identity();
    }
    if (config.is_broker && name == config.inter_broker_listener_name) {
      subject.to_brokers = transport;
      subject.identity_at_brokers = checks.identity();
    }
  }
}

}  // namespace castellan::cli::doctor
