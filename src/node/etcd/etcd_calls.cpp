#include "node/etcd/etcd_calls.h"

#include <algorithm>
#include <cstdint>
#include <utility>

#include <fmt/format.h>
#include <nghttp2/nghttp2.h>

namespace terrace::node {

namespace {

constexpr std::string_view kPreface = "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n";
constexpr size_t kFrameHead = 9;
constexpr size_t kLargestFrame = 1U << 20U;
constexpr size_t kLargestHead = 1U << 16U;

// Names of frames and flags are nghttp2's.
struct Frame {
  size_t length = 0;  // including the header
  uint8_t type = 0;
  uint8_t flags = 0;
  uint32_t stream = 0;
};

uint32_t number_in(std::string_view bytes) {
  uint32_t number = 0;
  for (const char each : bytes) number = (number << 8U) | static_cast<uint8_t>(each);
  return number;
}

// Returns nullopt if the frame header is incomplete.
std::optional<Frame> frame_at(std::string_view bytes) {
  if (bytes.size() < kFrameHead) return std::nullopt;
  Frame frame;
  frame.length = kFrameHead + number_in(bytes.substr(0, 3));
  frame.type = static_cast<uint8_t>(bytes[3]);
  frame.flags = static_cast<uint8_t>(bytes[4]);
  frame.stream = number_in(bytes.substr(5, 4)) & 0x7FFFFFFFU;
  return frame;
}

std::string bytes_of(uint32_t number, unsigned count) {
  std::string bytes;
  while (count-- > 0) bytes += static_cast<char>((number >> (8U * count)) & 0xFFU);
  return bytes;
}

std::string frame_of(uint8_t type, uint8_t flags, uint32_t stream, const std::string& content) {
  return bytes_of(static_cast<uint32_t>(content.size()), 3) + bytes_of(type, 1) + bytes_of(flags, 1) +
         bytes_of(stream, 4) + content;
}

// Encodes a header as a literal without indexing (RFC 7541, 6.2.2). Name and value must be shorter than 127 bytes.
std::string literal(std::string_view name, std::string_view value) {
  std::string bytes(1, '\0');
  bytes += static_cast<char>(name.size());
  bytes += name;
  bytes += static_cast<char>(value.size());
  return bytes + std::string(value);
}

constexpr const char* kWhy = "this endpoint is for applications: run it on a member of etcd, or as \"terrace etcd\"";

}  // namespace

bool is_for_applications(std::string_view path) {
  // The gateway would normalize these to a different path.
  if (path.find("..") != std::string_view::npos || path.find('%') != std::string_view::npos ||
      path.find("//") != std::string_view::npos)
    return false;
  path = path.substr(0, path.find('?'));
  static constexpr std::string_view kWhole[] = {"/etcdserverpb.Cluster/MemberList",
                                                "/etcdserverpb.Maintenance/Status",
                                                "/etcdserverpb.Auth/Authenticate",
                                                "/v3/cluster/member/list",
                                                "/v3/maintenance/status",
                                                "/v3/auth/authenticate",
                                                "/v3/watch",
                                                "/version",
                                                "/health"};
  static constexpr std::string_view kBeginnings[] = {"/etcdserverpb.KV/",
                                                     "/etcdserverpb.Watch/",
                                                     "/etcdserverpb.Lease/",
                                                     "/v3lockpb.Lock/",
                                                     "/v3electionpb.Election/",
                                                     "/grpc.health.v1.Health/",
                                                     "/v3/kv/",
                                                     "/v3/lease/",
                                                     "/v3/lock/",
                                                     "/v3/election/"};
  return std::find(std::begin(kWhole), std::end(kWhole), path) != std::end(kWhole) ||
         std::any_of(std::begin(kBeginnings), std::end(kBeginnings),
                     [&](std::string_view beginning) { return path.starts_with(beginning); });
}

std::optional<std::string> take_frames(std::string* bytes) {
  size_t end = 0;
  while (const std::optional<Frame> frame = frame_at(std::string_view(*bytes).substr(end))) {
    if (frame->length > kLargestFrame) return std::nullopt;
    if (bytes->size() - end < frame->length) break;
    end += frame->length;
  }
  std::string whole = bytes->substr(0, end);
  bytes->erase(0, end);
  return whole;
}

struct EtcdCalls::Reader {
  AllowedCalls allowed;
  std::string rest;  // received bytes that are still incomplete
  bool begun = false;
  bool grpc = false;
  bool passed_head = false;  // HTTP/1.1 gets one request per connection
  bool rejected = false;
  uint32_t stream = 0;  // of the rejected call
  std::string block;    // an incomplete header block
  std::unique_ptr<nghttp2_hd_inflater, void (*)(nghttp2_hd_inflater*)> table{nullptr, &nghttp2_hd_inflate_del};

  bool allows(std::string_view path) const { return allowed == AllowedCalls::kAll || is_for_applications(path); }

  explicit Reader(AllowedCalls calls) : allowed(calls) {
    nghttp2_hd_inflater* made = nullptr;
    if (nghttp2_hd_inflate_new(&made) == 0) table.reset(made);
  }

  // Returns the method in a header block: an empty string for trailers, nullopt if the block is invalid.
  std::optional<std::string> path_in(const std::string& headers) const {
    std::string path;
    const auto* next = reinterpret_cast<const uint8_t*>(headers.data());
    size_t left = headers.size();
    while (true) {
      nghttp2_nv header;
      int flags = 0;
      const auto read = nghttp2_hd_inflate_hd2(table.get(), &header, &flags, next, left, 1);
      if (read < 0) return std::nullopt;
      next += read;
      left -= static_cast<size_t>(read);
      if ((flags & NGHTTP2_HD_INFLATE_EMIT) != 0) {
        const std::string_view name(reinterpret_cast<const char*>(header.name), header.namelen);
        if (name == ":path") path.assign(reinterpret_cast<const char*>(header.value), header.valuelen);
      }
      if ((flags & NGHTTP2_HD_INFLATE_FINAL) != 0) break;
      if ((flags & NGHTTP2_HD_INFLATE_EMIT) == 0 && left == 0) return std::nullopt;
    }
    nghttp2_hd_inflate_end_headers(table.get());
    return path;
  }

  // Returns the header block fragment, without padding and priority (RFC 9113, 6.2).
  static std::string_view fragment_of(const Frame& frame, std::string_view content) {
    if (frame.type != NGHTTP2_HEADERS) return content;
    size_t padding = 0;
    if ((frame.flags & NGHTTP2_FLAG_PADDED) != 0 && !content.empty()) {
      padding = static_cast<uint8_t>(content[0]);
      content.remove_prefix(1);
    }
    if ((frame.flags & NGHTTP2_FLAG_PRIORITY) != 0) content.remove_prefix(std::min<size_t>(5, content.size()));
    content.remove_suffix(std::min(padding, content.size()));
    return content;
  }

  // Returns whether the frame can be forwarded. The frames of one header block are accepted or rejected together.
  bool allows(const Frame& frame, std::string_view content) {
    const bool is_headers = frame.type == NGHTTP2_HEADERS || frame.type == NGHTTP2_CONTINUATION;
    if (!is_headers) return true;
    block += fragment_of(frame, content);
    if ((frame.flags & NGHTTP2_FLAG_END_HEADERS) == 0) return block.size() <= kLargestHead;
    const std::optional<std::string> path = path_in(block);
    block.clear();
    return path && (path->empty() || allows(*path));
  }

  std::string take_grpc() {
    size_t at = 0;       // end of the parsed bytes
    size_t allowed = 0;  // headers are forwarded only when complete
    while (const std::optional<Frame> frame = frame_at(std::string_view(rest).substr(at))) {
      if (frame->length > kLargestFrame) rejected = true;
      if (rejected || rest.size() - at < frame->length) break;
      const std::string_view content = std::string_view(rest).substr(at + kFrameHead, frame->length - kFrameHead);
      if (!allows(*frame, content)) {
        rejected = true;
        stream = frame->stream;
        break;
      }
      at += frame->length;
      if (block.empty()) allowed = at;
    }
    // Incomplete headers are parsed again from their start.
    block.clear();
    std::string out = rest.substr(0, allowed);
    rest.erase(0, allowed);
    return out;
  }

  std::string take_json() {
    if (passed_head) return std::exchange(rest, {});
    const size_t end = rest.find("\r\n\r\n");
    const size_t line = rest.find("\r\n");
    if (end == std::string::npos) {
      rejected = rest.size() > kLargestHead;
      return {};
    }
    const size_t space = rest.find(' ');
    const size_t after = rest.find(' ', space == std::string::npos ? space : space + 1);
    const bool is_request = space < line && after < line;
    rejected = !is_request || !allows(std::string_view(rest).substr(space + 1, after - space - 1));
    if (rejected) return {};
    passed_head = true;
    // Makes the client open a new connection for its next request.
    rest.insert(line + 2, "Connection: close\r\n");
    return std::exchange(rest, {});
  }
};

EtcdCalls::EtcdCalls(AllowedCalls allowed) : reader_(std::make_unique<Reader>(allowed)) {}
EtcdCalls::~EtcdCalls() = default;

std::string EtcdCalls::take(std::string_view bytes) {
  Reader& reader = *reader_;
  if (reader.rejected) return {};
  reader.rest += bytes;
  std::string out;
  if (!reader.begun) {
    if (reader.rest.size() < kPreface.size() && kPreface.starts_with(reader.rest)) return {};
    reader.begun = true;
    reader.grpc = reader.rest.starts_with(kPreface);
    if (reader.grpc) {
      out = kPreface;
      reader.rest.erase(0, kPreface.size());
    }
  }
  return out + (reader.grpc ? reader.take_grpc() : reader.take_json());
}

bool EtcdCalls::is_grpc() const {
  return reader_->grpc;
}

std::optional<std::string> EtcdCalls::rejection(bool begun) const {
  if (!reader_->rejected) return std::nullopt;
  if (!reader_->grpc) {
    const std::string body = fmt::format("{{\"code\":7,\"message\":\"{}\"}}\n", "this endpoint is for applications");
    return fmt::format(
        "HTTP/1.1 403 Forbidden\r\nContent-Type: application/json\r\nContent-Length: {}\r\n"
        "Connection: close\r\n\r\n{}",
        body.size(), body);
  }
  std::string answer = begun ? "" : frame_of(NGHTTP2_SETTINGS, 0, 0, "");
  // 0x88 is ":status: 200", and 7 is PERMISSION_DENIED.
  const std::string headers = "\x88" + literal("content-type", "application/grpc") + literal("grpc-status", "7") +
                              literal("grpc-message", kWhy);
  answer += frame_of(NGHTTP2_HEADERS, NGHTTP2_FLAG_END_HEADERS | NGHTTP2_FLAG_END_STREAM, reader_->stream, headers);
  return answer + frame_of(NGHTTP2_GOAWAY, 0, 0, bytes_of(reader_->stream, 4) + bytes_of(NGHTTP2_NO_ERROR, 4));
}

}  // namespace terrace::node
