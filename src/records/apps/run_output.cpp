#include "records/apps/run_output.h"

#include <array>
#include "base/encoding.h"
#include "records/storage/fields.h"

namespace terrace::inline records {

namespace {

constexpr std::array kOutputRests = {"more", "not_yet", "nothing", "unreachable", "lost"};

struct PageHead {
  OutputPage page;
  std::vector<uint64_t> sizes = {};
};

void describe(Fields& fields, PageHead& head) {
  records::describe(fields, head.page);
  fields.optional("sizes", head.sizes);
}

}  // namespace

void describe(Fields& fields, OutputRequest& request) {
  fields.required("run", request.run);
  fields.required("position", request.position);
  fields.optional("raw", request.takes_raw);
}

void describe(Fields& fields, OutputPiece& piece) {
  std::string text = base64_encode(piece.bytes);
  fields.optional("stderr", piece.is_error);
  fields.required("base64", text);
  if (!fields.is_reading()) return;
  std::optional<std::string> bytes = base64_decode_strictly(text);
  if (!bytes) throw InvalidField{"is not base64", "base64"};
  piece.bytes = std::move(*bytes);
}

void describe(Fields& fields, OutputPage& page) {
  fields.required("rest", AsWord<OutputPage::Rest>{page.rest, kOutputRests, OutputPage::Rest::kLost});
  fields.optional("why", page.why);
  fields.required("pieces", page.pieces);
  fields.required("next", page.next);
}

std::string raw_text(const OutputPage& page) {
  PageHead head{{page.rest, page.why, {}, page.next}};
  for (const OutputPiece& piece : page.pieces) {
    head.page.pieces.push_back({piece.is_error});
    head.sizes.push_back(piece.bytes.size());
  }
  std::string text = to_text(std::move(head));
  if (!page.pieces.empty()) text += '\0';
  for (const OutputPiece& piece : page.pieces) text += piece.bytes;
  return text;
}

template <>
Result<OutputPage> from_text<OutputPage>(const std::string& text) {
  const size_t end = text.find('\0');
  Result<PageHead> head = from_text<PageHead>(text.substr(0, end));
  if (!head.ok()) return Failure{head.error()};
  if (end == std::string::npos && head->sizes.empty()) return std::move(head->page);
  const Error mismatch{Error::kDamaged, "its bytes differ from their sizes"};
  if (end == std::string::npos || head->sizes.empty() || head->sizes.size() != head->page.pieces.size())
    return Failure{mismatch};
  std::string_view rest = std::string_view(text).substr(end + 1);
  for (size_t index = 0; index < head->sizes.size(); ++index) {
    if (head->sizes[index] > rest.size()) return Failure{mismatch};
    head->page.pieces[index].bytes = rest.substr(0, head->sizes[index]);
    rest.remove_prefix(head->sizes[index]);
  }
  if (!rest.empty()) return Failure{mismatch};
  return std::move(head->page);
}

}  // namespace terrace::inline records
