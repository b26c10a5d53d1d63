#include "plugins/connection.h"

#include <nghttp2/nghttp2.h>
#include <sys/epoll.h>

#include <array>
#include <charconv>

#include <fmt/format.h>

#include "base/encoding.h"

namespace terrace::plugins {

namespace {

constexpr size_t kFrameHeader = 5;  // a byte for compression, four for the length
constexpr size_t kMaxMessageBytes = size_t{256} << 20;
constexpr int32_t kWindowBytes = 16 << 20;
constexpr int kReadsPerTurn = 64;  // more than a socket holds; a plugin that never stops writing cannot block the loop

std::string frame_of(std::string_view message) {
  std::string frame(1, '\0');
  for (int shift = 24; shift >= 0; shift -= 8) frame += static_cast<char>(message.size() >> shift);
  return frame.append(message);
}

// Returns the length of the first message, or 0 if its header is incomplete.
size_t message_length(const std::string& received) {
  if (received.size() < kFrameHeader) return 0;
  size_t length = 0;
  for (size_t i = 1; i < kFrameHeader; ++i) length = length << 8 | static_cast<uint8_t>(received[i]);
  return length;
}

// Removes the first complete frame from `received`.
bool take_frame(std::string& received, std::string& message) {
  const size_t length = message_length(received);
  if (received.size() < kFrameHeader + length) return false;
  message = received.substr(kFrameHeader, length);
  received.erase(0, kFrameHeader + length);
  return true;
}

std::string_view text_view(const uint8_t* bytes, size_t size) {
  return {reinterpret_cast<const char*>(bytes), size};
}

// nghttp2 copies the name and the value.
nghttp2_nv header(std::string_view name, std::string_view value) {
  const auto bytes = [](std::string_view text) { return reinterpret_cast<uint8_t*>(const_cast<char*>(text.data())); };
  return {bytes(name), bytes(value), name.size(), value.size(), NGHTTP2_NV_FLAG_NONE};
}

}  // namespace

// What nghttp2 calls. `user` is the connection. A canceled call is no longer found.
struct Connection::Callbacks {
  static Call* find(void* user, int32_t stream) {
    const std::map<int32_t, Call*>& calls = static_cast<Connection*>(user)->calls_;
    const auto found = calls.find(stream);
    return found == calls.end() ? nullptr : found->second;
  }

  static ssize_t read_request(nghttp2_session*, int32_t stream, uint8_t* buffer, size_t size, uint32_t* flags,
                              nghttp2_data_source*, void* user) {
    Call* call = find(user, stream);
    if (call == nullptr) return NGHTTP2_ERR_TEMPORAL_CALLBACK_FAILURE;
    Call::Transfer& transfer = call->transfer;
    const size_t count = transfer.frame.copy(reinterpret_cast<char*>(buffer), size, transfer.sent_bytes);
    transfer.sent_bytes += count;
    call->sent = transfer.sent_bytes == transfer.frame.size();
    if (call->sent) *flags |= NGHTTP2_DATA_FLAG_EOF;
    return static_cast<ssize_t>(count);
  }

  // Receives headers and trailers.
  static int on_header(nghttp2_session*, const nghttp2_frame* frame, const uint8_t* name, size_t name_size,
                       const uint8_t* value, size_t value_size, uint8_t, void* user) {
    Call* call = find(user, frame->hd.stream_id);
    if (call == nullptr) return 0;
    const std::string_view key = text_view(name, name_size), text = text_view(value, value_size);
    if (key == "grpc-status") std::from_chars(text.data(), text.data() + text.size(), call->status);
    if (key == "grpc-message") call->message = to_utf8(percent_decode(text));
    return 0;
  }

  static int on_data(nghttp2_session*, uint8_t, int32_t stream, const uint8_t* data, size_t size, void* user) {
    Call* call = find(user, stream);
    if (call == nullptr) return 0;
    std::string& received = call->transfer.received;
    received += text_view(data, size);
    for (std::string message; call->on_message && take_frame(received, message);) call->on_message(message);
    if (message_length(received) <= kMaxMessageBytes && received.size() <= kFrameHeader + kMaxMessageBytes) return 0;
    call->status = -1;
    static_cast<Connection*>(user)->cancel(*call);
    static_cast<Connection*>(user)->finish(
        *call, fmt::format("the response is over the limit of {} MiB", kMaxMessageBytes >> 20));
    return 0;
  }

  // The response may end before the request does, and the stream then stays open.
  static int on_frame(nghttp2_session*, const nghttp2_frame* frame, void* user) {
    const bool is_last = (frame->hd.type == NGHTTP2_HEADERS || frame->hd.type == NGHTTP2_DATA) &&
                         (frame->hd.flags & NGHTTP2_FLAG_END_STREAM) != 0;
    if (Call* call = find(user, frame->hd.stream_id); call != nullptr && is_last)
      static_cast<Connection*>(user)->finish(*call, "the response has no status");
    return 0;
  }

  static int on_close(nghttp2_session*, int32_t stream, uint32_t code, void* user) {
    if (Call* call = find(user, stream))
      static_cast<Connection*>(user)->finish(*call,
                                             fmt::format("the stream was reset ({})", nghttp2_http2_strerror(code)));
    return 0;
  }

  static nghttp2_session* new_session(Connection* user) {
    nghttp2_session_callbacks* callbacks = nullptr;
    if (nghttp2_session_callbacks_new(&callbacks) != 0) throw std::bad_alloc();
    nghttp2_session_callbacks_set_on_header_callback(callbacks, on_header);
    nghttp2_session_callbacks_set_on_data_chunk_recv_callback(callbacks, on_data);
    nghttp2_session_callbacks_set_on_frame_recv_callback(callbacks, on_frame);
    nghttp2_session_callbacks_set_on_stream_close_callback(callbacks, on_close);
    nghttp2_session* session = nullptr;
    const int code = nghttp2_session_client_new(&session, callbacks, user);
    nghttp2_session_callbacks_del(callbacks);
    if (code != 0) throw std::bad_alloc();
    const std::array<nghttp2_settings_entry, 2> settings = {
        {{NGHTTP2_SETTINGS_ENABLE_PUSH, 0}, {NGHTTP2_SETTINGS_INITIAL_WINDOW_SIZE, kWindowBytes}}};
    nghttp2_submit_settings(session, NGHTTP2_FLAG_NONE, settings.data(), settings.size());
    nghttp2_session_set_local_window_size(session, NGHTTP2_FLAG_NONE, 0, kWindowBytes);
    return session;
  }
};

Call::~Call() {
  if (transfer.connection != nullptr) transfer.connection->cancel(*this);
}

Connection::Connection(Poller& poller, const ChannelSettings& settings)
    : poller_(poller), session_(Callbacks::new_session(this), nghttp2_session_del) {
  Result<Channel, std::string> opened = Channel::open(settings);
  if (opened)
    channel_.emplace(*std::move(opened));
  else
    failure_ = opened.error();
}

Connection::~Connection() {
  for (const auto& [stream, call] : calls_) call->transfer.connection = nullptr;
  if (channel_) poller_.forget(channel_->fd());
}

void Connection::begin(Call& call) {
  if (!channel_) return finish(call, failure_);
  call.transfer.frame = frame_of(call.request);
  const std::string path = "/" + call.path;
  const std::array headers = {header(":method", "POST"),
                              header(":scheme", "http"),
                              header(":authority", "localhost"),
                              header(":path", path),
                              header("content-type", "application/grpc"),
                              header("te", "trailers")};
  const nghttp2_data_provider body{{}, Callbacks::read_request};
  const int32_t stream =
      nghttp2_submit_request(session_.get(), nullptr, headers.data(), headers.size(), &body, nullptr);
  if (stream < 0) return finish(call, nghttp2_strerror(stream));
  call.transfer.connection = this;
  call.transfer.stream = stream;
  calls_[stream] = &call;
  send();
}

void Connection::close(const std::string& reason) {
  if (channel_) (void)receive();
  fail(reason);
}

Status<std::string> Connection::receive() {
  for (int i = 0; i < kReadsPerTurn; ++i) {
    std::string bytes;
    const Result<bool, std::string> got = channel_->read(bytes);
    const ssize_t used =
        nghttp2_session_mem_recv(session_.get(), reinterpret_cast<const uint8_t*>(bytes.data()), bytes.size());
    if (used < 0) return Failure{std::string(nghttp2_strerror(static_cast<int>(used)))};
    if (!got) return Failure{got.error()};
    if (!*got) break;
  }
  return {};
}

// Sends what is due, and watches the socket for the rest and for responses.
void Connection::send() {
  const uint8_t* bytes = nullptr;
  ssize_t size = 0;
  while ((size = nghttp2_session_mem_send(session_.get(), &bytes)) > 0)
    channel_->write(text_view(bytes, static_cast<size_t>(size)));
  if (size < 0) return close(nghttp2_strerror(static_cast<int>(size)));
  if (const Status<std::string> flushed = channel_->flush(); !flushed) return close(flushed.error());
  if (nghttp2_session_want_read(session_.get()) == 0) return fail("the connection was closed");
  const uint32_t events = EPOLLIN | (channel_->is_blocked() ? EPOLLOUT : 0U);
  if (std::exchange(events_, events) == events) return;
  poller_.watch(channel_->fd(), events, [this](uint32_t) {
    const Status<std::string> received = receive();
    if (received)
      send();
    else
      fail(received.error());
  });
}

void Connection::fail(const std::string& reason) {
  if (!channel_) return;
  poller_.forget(channel_->fd());
  channel_.reset();
  failure_ = reason;
  while (!calls_.empty()) finish(*calls_.begin()->second, reason);
}

// `reason` is the call's error if no status has arrived.
void Connection::finish(Call& call, const std::string& reason) {
  calls_.erase(call.transfer.stream);
  call.transfer.connection = nullptr;
  if (call.status == 0 && !call.on_message && !take_frame(call.transfer.received, call.response)) {
    call.status = -1;
    call.message = "the response has no message";
  } else if (call.status < 0) {
    call.message = reason;
  }
  call.done = true;
  if (call.on_done) call.on_done();
}

// Forgets the call. The next send() resets its stream.
void Connection::cancel(Call& call) {
  const int32_t stream = call.transfer.stream;
  call.transfer.connection = nullptr;
  calls_.erase(stream);
  nghttp2_submit_rst_stream(session_.get(), NGHTTP2_FLAG_NONE, stream, NGHTTP2_CANCEL);
}

}  // namespace terrace::plugins
