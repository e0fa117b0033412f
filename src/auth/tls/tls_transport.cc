// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// OpenSSL reads from the socket itself, and writes into a buffer of ours: by itself it would make a system call for
// each record of 16 KiB.

#include "auth/tls/tls_transport.h"

#include <openssl/ssl.h>
#include <sys/socket.h>
#include <unistd.h>

#include <cerrno>
#include <cstring>

#include "auth/tls/trust.h"
#include "common/base/check.h"

namespace castellan::tls {
namespace {

constexpr size_t record_bytes = 16 << 10;
constexpr size_t sealed_at_once = 8 * record_bytes;

// The buffers of whichever connection this thread is writing to.
thread_local std::string spare_output;
thread_local std::string gathered;

class TlsTransport final : public io::Transport {
 public:
  TlsTransport(ContextPtr context, int socket, std::optional<std::string> host)
      : context_(std::move(context)), socket_(socket), host_(std::move(host)) {}

  bool handshake_takes_time() const override { return true; }
  std::string principal() const override { return principal_; }
  bool holds_bytes() const override { return end_ || (ssl_ && !starved_ && SSL_has_pending(ssl_.get())); }

  Step handshake() override {
    if (!ssl_) begin();
    ERR_clear_error();
    const int result = SSL_do_handshake(ssl_.get());
    const Outcome outcome = result == 1 ? Outcome::moved : outcome_of(result);
    if (end_) return {outcome};
    if (const Outcome sent = flush(); sent != Outcome::moved) return {sent};
    return {outcome == Outcome::moved ? complete() : outcome};
  }

  Step read(std::span<uint8_t> room) override {
    size_t total = 0;
    while (!end_ && total < room.size() && (total == 0 || holds_bytes())) {
      size_t got = 0;
      forget_errors();
      starved_ = SSL_read_ex(ssl_.get(), room.data() + total, room.size() - total, &got) != 1;
      if (starved_ && outcome_of(0) == Outcome::wants_read) break;
      total += got;
      carried_ += got;
      has_read_ |= got > 0;
    }
    return {total > 0 ? Outcome::moved : end_.value_or(Outcome::wants_read), total};
  }

  Step write(std::span<const iovec> pieces, bool more) override {
    if (sealed_ > 0) return send_sealed();
    gathered.clear();
    for (const iovec& piece : pieces) {
      const std::string_view bytes(static_cast<const char*>(piece.iov_base),
                                   std::min(piece.iov_len, sealed_at_once - sealed_ - gathered.size()));
      if (bytes.size() < record_bytes) {
        gathered += bytes;
      } else {
        seal(gathered);
        gathered.clear();
        seal(bytes);
      }
      if (bytes.size() < piece.iov_len) break;
    }
    seal(gathered);
    if (more && !end_ && output_.size() < record_bytes) return {Outcome::moved, std::exchange(sealed_, 0)};
    return send_sealed();
  }

  Step send_file(int file, uint64_t position, size_t length) override {
    if (sealed_ > 0) return send_sealed();
    thread_local std::vector<char> content(sealed_at_once);
    const ssize_t got = ::pread(file, content.data(), std::min(length, content.size()), static_cast<off_t>(position));
    if (got <= 0) {
      error_ = fmt::format("a file cannot be read at position {}: {}", position,
                           got == 0 ? "it ends before" : std::strerror(errno));
      return {Outcome::failed};
    }
    seal({content.data(), static_cast<size_t>(got)});
    return send_sealed(static_cast<size_t>(got) < length);  // or each piece would end in a small packet
  }

  void say_goodbye() override {
    if (!ssl_ || end_ || !SSL_is_init_finished(ssl_.get()) || (SSL_get_shutdown(ssl_.get()) & SSL_SENT_SHUTDOWN))
      return;
    SSL_shutdown(ssl_.get());
    flush();
  }

 private:
  static void forget_errors() {
    if (ERR_peek_error() != 0) ERR_clear_error();
  }

  static const BIO_METHOD* into_output() {
    static const BIO_METHOD* const method = [] {
      BIO_METHOD* made = BIO_meth_new(BIO_get_new_index() | BIO_TYPE_SOURCE_SINK, "output");
      BIO_meth_set_write(made, [](BIO* bio, const char* bytes, int size) {
        static_cast<std::string*>(BIO_get_data(bio))->append(bytes, size);
        return size;
      });
      BIO_meth_set_ctrl(made, [](BIO*, int command, long, void*) -> long { return command == BIO_CTRL_FLUSH; });
      return made;
    }();
    return method;
  }

  static int judge(int good, X509_STORE_CTX* check) {
    if (good) return good;
    const auto* ssl = static_cast<SSL*>(X509_STORE_CTX_get_ex_data(check, SSL_get_ex_data_X509_STORE_CTX_idx()));
    auto& self = *static_cast<TlsTransport*>(SSL_get_app_data(ssl));
    return accept_as_java(check, self.context_->trusted, self.refusal_);
  }

  // OpenSSL does not return from a read while key updates or wishes to renegotiate keep coming.
  static void count_message(int written, int, int kind, const void*, size_t, SSL* ssl, void*) {
    constexpr size_t messages_free = 32, bytes_for_another = 1 << 20;
    auto& self = *static_cast<TlsTransport*>(SSL_get_app_data(ssl));
    if (kind != (written ? SSL3_RT_ALERT : SSL3_RT_HANDSHAKE)) return;
    if (++self.late_messages_ > messages_free + self.carried_ / bytes_for_another) ::shutdown(self.socket_, SHUT_RDWR);
  }

  // Not before the first step: who connects and says nothing costs nothing.
  void begin() {
    ssl_.reset(SSL_new(context_->native.get()));
    SSL* ssl = ssl_.get();
    BIO* output = BIO_new(into_output());
    CHECK(ssl && output, "{}", take_error());
    BIO_set_data(output, &output_);
    SSL_set_bio(ssl, BIO_new_socket(socket_, BIO_NOCLOSE), output);
    SSL_set_app_data(ssl, this);
    if (!host_) {
      const int must = context_->client_auth == Context::ClientAuth::required ? SSL_VERIFY_FAIL_IF_NO_PEER_CERT : 0;
      if (context_->client_auth != Context::ClientAuth::none) SSL_set_verify(ssl, SSL_VERIFY_PEER | must, judge);
      return SSL_set_accept_state(ssl);
    }
    SSL_set_connect_state(ssl);
    SSL_set_verify(ssl, SSL_VERIFY_PEER, judge);
    if (host_->empty()) return;
    if (host_->size() > 1 && host_->ends_with('.')) host_->pop_back();
    const bool numeric = host_->contains(':') || host_->find_first_not_of("0123456789.") == std::string::npos;
    if (!numeric) SSL_set_tlsext_host_name(ssl, host_->c_str());
    if (context_->checks_host) CHECK(SSL_set1_host(ssl, host_->c_str()) == 1, "{}", take_error());
  }

  Outcome complete() {
    SSL_set_msg_callback(ssl_.get(), count_message);
    SSL_set_default_read_buffer_len(ssl_.get(), 4 * record_bytes);
    SSL_free_buffers(ssl_.get());
    const X509* shown = SSL_get0_peer_certificate(ssl_.get());
    if (host_ || !shown || !context_->rules) return Outcome::moved;
    const auto user = context_->rules->apply(subject_of(shown));
    if (user) principal_ = "User:" + *user;
    else error_ = user.error().message;
    return user ? Outcome::moved : Outcome::failed;
  }

  // Classifies the result of a call that has not succeeded.
  Outcome outcome_of(int result) {
    const int kind = SSL_get_error(ssl_.get(), result);
    if (kind == SSL_ERROR_WANT_READ) return Outcome::wants_read;
    if (kind != SSL_ERROR_SSL) return end_.emplace(Outcome::ended);
    const int reason = ERR_GET_REASON(ERR_peek_last_error());
    const std::string text = take_error();
    if (reason == SSL_R_WRONG_VERSION_NUMBER && !has_read_)
      refusal_ = "the other side does not speak TLS; its security protocol does not fit";
    if (reason == SSL_R_TLSV13_ALERT_CERTIFICATE_REQUIRED)
      refusal_ = text + "; the keystore has no certificate of an authority that the server trusts";
    error_ =
        fmt::format("{}: {}", has_read_ ? "TLS failed" : "SSL handshake failed", refusal_.empty() ? text : refusal_);
    const bool has_wrong_purpose = SSL_get_verify_result(ssl_.get()) == X509_V_ERR_INVALID_PURPOSE;
    if (!has_read_) cause_ = has_wrong_purpose ? Cause::certificate_purpose : Cause::tls_handshake;
    flush();  // the alert
    return end_.emplace(Outcome::failed);
  }

  void seal(std::string_view bytes) {
    if (bytes.empty() || end_) return;
    if (output_.empty()) output_.swap(spare_output);
    forget_errors();
    size_t taken = 0;
    if (SSL_write_ex(ssl_.get(), bytes.data(), bytes.size(), &taken) != 1) end_ = Outcome::ended;
    sealed_ += taken;
    carried_ += taken;
  }

  // Bytes count as moved only when all that was made of them has left: nobody would come back for the rest.
  Step send_sealed(bool more = false) {
    const Outcome outcome = end_ ? *end_ : flush(more);
    return {outcome, outcome == Outcome::moved ? std::exchange(sealed_, 0) : 0};
  }

  Outcome flush(bool more = false) {
    while (sent_ < output_.size()) {
      const iovec piece{output_.data() + sent_, output_.size() - sent_};
      const Step step = io::PlainTransport(socket_).write({&piece, 1}, more);
      if (step.outcome != Outcome::moved) return step.outcome;
      sent_ += step.bytes;
    }
    sent_ = 0;
    output_.clear();
    if (output_.capacity() > spare_output.capacity()) output_.swap(spare_output);
    output_.shrink_to_fit();
    return Outcome::moved;
  }

  ContextPtr context_;
  int socket_;
  std::optional<std::string> host_;  // none: this side accepts
  std::string output_;               // records that have not left yet, from sent_ on
  size_t sent_ = 0;
  size_t sealed_ = 0;  // so many of the caller's bytes are in them
  std::unique_ptr<SSL, void (*)(SSL*)> ssl_{nullptr, SSL_free};
  bool starved_ = false;                    // what OpenSSL holds is less than a record
  size_t carried_ = 0, late_messages_ = 0;  // bytes, and TLS's own messages, since the handshake
  bool has_read_ = false;
  std::optional<Outcome> end_;
  std::string refusal_;
  std::string principal_{anonymous_principal};
};

}  // namespace

std::unique_ptr<io::Transport> accepting_transport(ContextPtr context, int socket) {
  return std::make_unique<TlsTransport>(std::move(context), socket, std::nullopt);
}

std::unique_ptr<io::Transport> connecting_transport(ContextPtr context, int socket, std::string host) {
  return std::make_unique<TlsTransport>(std::move(context), socket, std::move(host));
}

Result<void> try_handshake(const ContextPtr& client, const ContextPtr& server) {
  using Outcome = io::Transport::Outcome;
  int sockets[2];
  if (::socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0, sockets) != 0) {
    return fail(ErrorCode::INVALID_CONFIG, "no sockets to try it: {}", std::strerror(errno));
  }
  TlsTransport ends[] = {{client, sockets[0], ""}, {server, sockets[1], std::nullopt}};
  Result<void> result;
  for (int turn = 0, done_in_a_row = 0; result && done_in_a_row < 2; turn ^= 1) {
    const Outcome outcome = ends[turn].handshake().outcome;
    done_in_a_row = outcome == Outcome::moved ? done_in_a_row + 1 : 0;
    if (outcome == Outcome::failed || outcome == Outcome::ended)
      result = fail(ErrorCode::INVALID_CONFIG, ends[turn].cause(), "{}", ends[turn].error());
  }
  for (const int socket : sockets) ::close(socket);
  return result;
}

}  // namespace castellan::tls
