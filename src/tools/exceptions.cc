// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "tools/exceptions.h"

#include <ostream>

#include "common/config/mask_secrets.h"

namespace castellan::cli {

std::unexpected<Error> formatted_mistake(fmt::string_view format, fmt::format_args arguments) {
  return unexpected({ErrorCode::NONE, fmt::vformat(format, arguments)});
}

std::string exception_class_of(const Error& error) {
  // The protocol has no code for a failure of TLS, so it comes with that of a refused login.
  if (error.code == ErrorCode::SASL_AUTHENTICATION_FAILED &&
      (error.cause == Cause::tls_handshake || error.cause == Cause::certificate_purpose))
    return "org.apache.kafka.common.errors.SslAuthenticationException";
  return client::exception_class(error.code);
}

std::string exception_text(const Error& error, const Reporter& reporter) {
  if (error.code == ErrorCode::NONE) return reporter.without_java_classes(config::mask_secrets(error.message));
  if (reporter.is_native()) {
    return error.message.empty() ? std::string(client::usual_text(error.code))
                                 : reporter.without_java_classes(config::mask_secrets(error.message));
  }
  return fmt::format("{}: {}", exception_class_of(error), config::mask_secrets(error.message));
}

int end_with_exception(const Result<void>& done, Environment& environment) {
  if (done) return 0;
  if (const std::string text = exception_text(done.error(), *environment.reporter); !text.empty())
    environment.err << text << "\n";
  return 1;
}

}  // namespace castellan::cli
