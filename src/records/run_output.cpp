#include "records/run_output.h"

#include <array>
#include "base/encoding.h"
#include "records/fields.h"

namespace terrace::inline records {

namespace {

constexpr std::array kOutputRests = {"more", "not_yet", "nothing", "unreachable", "lost"};

}  // namespace

void describe(Fields& fields, OutputRequest& request) {
  fields.required("run", request.run);
  fields.required("position", request.position);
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

}  // namespace terrace::inline records
