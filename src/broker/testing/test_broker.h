// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// A broker for tests: on a disk in memory, with a clock that the test moves, a controller that answers registrations and
// heartbeats and whatever the test tells it to, and an image that the test writes record by record.
//
//   TestBroker test;
//   test.start();                                   // registered, unfenced
//   test.create_topic("t", 3);
//   auto response = test.call(request, version);    // decoded; runs the loop until it is answered

#pragma once

#include <deque>

#include "broker/broker.h"
#include "metadata/image/apply.h"
#include "metadata/image/image.h"
#include "system/io/channel.h"
#include "system/io/memory/memory_file_system.h"
#include "protocol/wire/api.h"

namespace castellan::broker {

inline const Uuid test_directory{0x1111, 0x8000000000000001};

// The settings of a broker and of a topic that do not sync their records.
inline const config::ConfigMap unsynced_broker{{"castellan.log.sync.enable", "false"}};
inline const config::ConfigMap unsynced_topic{{"castellan.sync.enable", "false"}};

class TestClock : public io::Clock {
 public:
  MonotonicTime monotonic() const override {
    now.monotonic = now.monotonic + each_look;
    return now.monotonic;
  }
  WallTime wall() const override { return now.wall; }
  void advance(std::chrono::milliseconds by) {
    now.monotonic = now.monotonic + by;
    now.wall = now.wall + by;
  }
  Duration each_look{};  // passes with every look at the clock
  mutable Now now{{1'000'000'000}, {1'700'000'000'000}};
};

class TestLoop : public io::Loop {
 public:
  void post(Task task) override { tasks.push_back(std::move(task)); }
  void after_handler(Task task) override { tasks.push_front(std::move(task)); }
  void wake_at(MonotonicTime) override {}
  void run() {
    while (!tasks.empty()) {
      auto task = std::move(tasks.front());
      tasks.pop_front();
      task();
    }
  }
  std::deque<Task> tasks;
};

class TestWorkers : public io::Workers {
 public:
  void run(Task task) override {
    if (const auto first = std::exchange(before, nullptr)) first();
    working = true;
    task();
    working = false;
    if (const auto then = std::exchange(meanwhile, nullptr)) then();
  }
  bool working = false;
  std::function<void()> before;     // once: the next task has been handed over, and has not begun
  std::function<void()> meanwhile;  // once, on the loop's side: before it hears of the next task's end
};

// Encoded as it would be on the wire, what a test reads back decoded.
class TestRequest : public Request {
 public:
  TestRequest(const wire::MessageInfo& info, const void* body, int16_t version) {
    start_.api = wire::find_api(info.key);
    start_.version = version;
    start_.correlation_id = 7;
    start_.client_id = "test";
    wire::Writer writer;
    auto written = wire::encode_message(info, body, version, writer);
    CHECK(written.has_value(), "{}", written.error().message);
    body_ = writer.take_bytes();
  }
  // With a body that is encoded already.
  TestRequest(const wire::ApiInfo* api, int16_t version, Bytes body) : body_(std::move(body)) {
    start_.api = api;
    start_.version = version;
    start_.correlation_id = 7;
    start_.client_id = "test";
  }
  const wire::RequestStart& start() const override { return start_; }
  std::span<uint8_t> body() override { return body_; }
  const std::string& listener() const override { return listener_; }
  const std::string& client_host() const override { return host_; }
  const std::string& principal() const override { return principal_; }
  uint64_t connection() const override { return 1; }
  void mute(Duration time) override { muted = time; }
  void release(Frame /*frame*/) override { released = released || !answered(); }
  std::shared_ptr<void>* connection_state() override { return connection_place; }
  void send(wire::OutputChain frame) override { answer = frame.to_bytes(); }
  void send_nothing() override { nothing = true; }
  void close(const std::string& reason) override { closed = reason; }
  bool answered() const { return answer || nothing || closed; }

  std::optional<Bytes> answer;
  Duration muted{};
  bool nothing = false;
  bool released = false;
  std::shared_ptr<void>* connection_place = nullptr;  // set for a connection that pipelines
  std::optional<std::string> closed;
  wire::RequestStart start_;

 private:
  Bytes body_;
  std::string listener_ = "PLAINTEXT";
  std::string principal_ = "User:ANONYMOUS";
  std::string host_ = "127.0.0.1";
};

class TestController : public io::ControllerChannel {
 public:
  explicit TestController(io::Loop& loop) : loop_(loop) {}
  void call(io::ControllerRequest request, Callback done) override {
    requests.push_back(request);
    if (silent) return;
    Result<Bytes> answer = fail(ErrorCode::NOT_CONTROLLER, "the test has no answer");
    if (on_call) answer = on_call(request);
    loop_.post([done = std::move(done), answer = std::move(answer)]() mutable { done(std::move(answer)); });
  }
  std::function<Result<Bytes>(const io::ControllerRequest&)> on_call;
  std::vector<io::ControllerRequest> requests;
  bool silent = false;  // no response ever comes

 private:
  io::Loop& loop_;
};

// Other brokers: what is asked of them waits here until the test answers it.
class TestChannel : public io::Channel {
 public:
  struct Sent {
    io::Endpoint to;
    int16_t api_key = 0;
    int16_t version = 0;
    Bytes body;
    Callback done;
  };
  void send(const io::Endpoint& to, int16_t api_key, int16_t api_version, Bytes body, Duration, Callback done) override {
    sent.push_back({to, api_key, api_version, std::move(body), std::move(done)});
  }
  std::deque<Sent> sent;
};

class TestBroker {
 public:
  explicit TestBroker(config::ConfigMap settings = {}, std::shared_ptr<io::MemoryFileSystem> disk = nullptr,
                      const std::function<void(Surroundings&)>& adapt = nullptr);

  template <class T>
  static void must(const Result<T>& result) {
    CHECK(result.has_value(), "{}", result.error().message);
  }

  // Registered, with the image so far, and unfenced.
  void start();
  // The image with this broker in it comes.
  void start_after_registration();

  template <class M>
  void apply(M record, int16_t version) {
    apply_record({.version = version, .message = std::move(record)});
  }
  void publish();
  TopicId create_topic(const std::string& name, int32_t partitions, config::ConfigMap settings = {});
  void delete_topic(TopicId id);

  template <class RequestBody>
  std::shared_ptr<TestRequest> send(const RequestBody& body, int16_t version) {
    return send_message(RequestBody::info(), &body, version);
  }
  template <class Response>
  static Response read(const TestRequest& request) {
    Response response;
    read_message(Response::info(), &response, request);
    return response;
  }
  template <class Response, class RequestBody>
  Response call(const RequestBody& body, int16_t version) {
    last = send(body, version);  // views of records point into its answer
    return read<Response>(*last);
  }
  // One record of that time into the topic's partition 0.
  void produce(const std::string& topic, int64_t timestamp);
  void pass(std::chrono::milliseconds time);

  std::shared_ptr<io::MemoryFileSystem> files;
  TestClock clock;
  TestLoop loop;
  TestWorkers workers;
  TestController controller;
  TestChannel brokers;
  image::Image image;
  std::unique_ptr<Broker> broker;
  bool ready = false;
  int applied = 0;  // images
  int duplicate_registrations = 0;
  std::string failure;
  std::shared_ptr<TestRequest> last;

 private:
  void apply_record(image::MetadataRecord record);
  std::shared_ptr<TestRequest> send_message(const wire::MessageInfo& info, const void* body, int16_t version);
  static void read_message(const wire::MessageInfo& info, void* response, const TestRequest& request);
  Result<Bytes> answer(const io::ControllerRequest& request);

  uint64_t last_topic_ = 100;
  int64_t blocks_ = 0;
};

}  // namespace castellan::broker
