#include "lang/deflate.h"

#include <algorithm>
#include <array>
#include <cstdint>
#include <numeric>
#include <span>
#include <vector>

namespace terrace::lang {

namespace {

// --- the format

constexpr std::array<uint16_t, 29> kLengthBase = {3,  4,  5,  6,  7,  8,  9,  10, 11,  13,  15,  17,  19,  23, 27,
                                                  31, 35, 43, 51, 59, 67, 83, 99, 115, 131, 163, 195, 227, 258};
constexpr std::array<uint8_t, 29> kLengthExtra = {0, 0, 0, 0, 0, 0, 0, 0, 1, 1, 1, 1, 2, 2, 2,
                                                  2, 3, 3, 3, 3, 4, 4, 4, 4, 5, 5, 5, 5, 0};
constexpr std::array<uint16_t, 30> kDistanceBase = {1,    2,    3,    4,    5,    7,    9,    13,    17,    25,
                                                    33,   49,   65,   97,   129,  193,  257,  385,   513,   769,
                                                    1025, 1537, 2049, 3073, 4097, 6145, 8193, 12289, 16385, 24577};
constexpr std::array<uint8_t, 30> kDistanceExtra = {0, 0, 0, 0, 1, 1, 2, 2,  3,  3,  4,  4,  5,  5,  6,
                                                    6, 7, 7, 8, 8, 9, 9, 10, 10, 11, 11, 12, 12, 13, 13};
constexpr std::size_t kEndOfBlock = 256;
constexpr std::size_t kFirstLength = 257;
constexpr std::size_t kLiterals = kFirstLength + kLengthBase.size();
constexpr std::array<uint8_t, 19> kHeaderOrder = {16, 17, 18, 0, 8, 7, 9, 6, 10, 5, 11, 4, 12, 3, 13, 2, 14, 1, 15};
constexpr std::size_t kLargestStored = 65535;

template <std::size_t Size>
std::size_t code_in(const std::array<uint16_t, Size>& bases, std::size_t value) {
  return static_cast<std::size_t>(std::upper_bound(bases.begin(), bases.end(), value) - bases.begin()) - 1;
}

class Bits {
 public:
  void put(uint32_t value, unsigned count) {
    pending_ |= uint64_t{value} << used_;
    for (used_ += count; used_ >= 8; used_ -= 8, pending_ >>= 8) bytes_ += static_cast<char>(pending_ & 0xff);
  }
  void fill_byte() {
    if (used_ > 0) put(0, 8 - used_);
  }
  void stored(std::string_view text, bool is_last = false) {
    put(is_last ? 1 : 0, 3);
    fill_byte();
    put(static_cast<uint32_t>(text.size()), 16);
    put(~static_cast<uint32_t>(text.size()) & 0xffff, 16);
    bytes_ += text;
  }
  std::string take() { return std::move(bytes_); }

 private:
  std::string bytes_;
  uint64_t pending_ = 0;
  unsigned used_ = 0;
};

// --- Huffman codes

using Counts = std::vector<uint32_t>;

class HuffmanCode {
 public:
  explicit HuffmanCode(std::vector<uint8_t> lengths) : lengths_(std::move(lengths)), codes_(lengths_.size()) {
    uint32_t next = 0;
    for (unsigned length = 1; length < 16; ++length, next <<= 1) {
      for (std::size_t i = 0; i < lengths_.size(); ++i) {
        if (lengths_[i] != length) continue;
        for (unsigned bit = 0; bit < length; ++bit) codes_[i] |= (next >> bit & 1) << (length - 1 - bit);
        ++next;
      }
    }
  }

  static HuffmanCode fixed_literals() {
    std::vector<uint8_t> lengths(288, 8);
    std::fill(lengths.begin() + 144, lengths.begin() + 256, 9);
    std::fill(lengths.begin() + 256, lengths.begin() + 280, 7);
    return HuffmanCode(std::move(lengths));
  }
  static HuffmanCode fixed_distances() { return HuffmanCode(std::vector<uint8_t>(30, 5)); }

  // Builds the optimal code for these frequencies by package-merge, with at most `longest` bits. At equal weight a
  // package precedes a symbol.
  static HuffmanCode best(const Counts& counts, std::size_t longest) {
    std::vector<std::size_t> symbols;
    for (std::size_t i = 0; i < counts.size(); ++i) {
      if (counts[i] > 0) symbols.push_back(i);
    }
    std::vector<uint8_t> lengths(counts.size(), 0);
    if (symbols.size() <= 2) {
      for (std::size_t symbol : symbols) lengths[symbol] = 1;
      return HuffmanCode(std::move(lengths));
    }
    std::stable_sort(symbols.begin(), symbols.end(),
                     [&](std::size_t a, std::size_t b) { return counts[a] < counts[b]; });
    struct Item {
      uint64_t weight;
      bool package;
    };
    std::vector<std::vector<Item>> levels;
    for (std::size_t depth = std::min(longest, symbols.size() - 1); depth > 0; --depth) {
      std::vector<Item> row;
      std::size_t below = levels.empty() ? 0 : levels.back().size() / 2;
      for (std::size_t symbol = 0, package = 0; symbol < symbols.size() || package < below;) {
        uint64_t pair =
            package < below ? levels.back()[2 * package].weight + levels.back()[2 * package + 1].weight : UINT64_MAX;
        if (symbol < symbols.size() && counts[symbols[symbol]] < pair) {
          row.push_back({counts[symbols[symbol++]], false});
        } else {
          row.push_back({pair, true});
          ++package;
        }
      }
      levels.push_back(std::move(row));
    }
    std::size_t taken = 2 * symbols.size() - 2;
    for (auto row = levels.rbegin(); row != levels.rend(); ++row) {
      auto packages =
          static_cast<std::size_t>(std::count_if(row->begin(), row->begin() + static_cast<std::ptrdiff_t>(taken),
                                                 [](const Item& item) { return item.package; }));
      for (std::size_t i = 0; i < taken - packages; ++i) ++lengths[symbols[i]];
      taken = 2 * packages;
    }
    return HuffmanCode(std::move(lengths));
  }

  uint8_t length(std::size_t symbol) const { return lengths_[symbol]; }
  void put(Bits& bits, std::size_t symbol) const { bits.put(codes_[symbol], lengths_[symbol]); }
  std::size_t size_of(const Counts& counts) const {
    std::size_t size = 0;
    for (std::size_t i = 0; i < counts.size(); ++i) size += std::size_t{counts[i]} * lengths_[i];
    return size;
  }

 private:
  std::vector<uint8_t> lengths_;
  std::vector<uint32_t> codes_;  // the first bit lowest
};

// The run-length encoded lengths of a block's codes.
class Header {
 public:
  Header(const HuffmanCode& literals, std::size_t literal_count, const HuffmanCode& distances,
         std::size_t distance_count)
      : literal_count_(literal_count), distance_count_(distance_count) {
    std::vector<uint8_t> lengths;
    for (std::size_t i = 0; i < literal_count; ++i) lengths.push_back(literals.length(i));
    for (std::size_t i = 0; i < distance_count; ++i) lengths.push_back(distances.length(i));
    for (std::size_t i = 0; i < lengths.size();) {
      std::size_t end = i + 1;
      while (end < lengths.size() && lengths[end] == lengths[i]) ++end;
      run(lengths[i], end - i);
      i = end;
    }
    Counts counts(kHeaderOrder.size());
    for (const Entry& entry : entries_) ++counts[entry.symbol];
    code_ = HuffmanCode::best(counts, 7);
    while (shown_ > 4 && counts[kHeaderOrder[shown_ - 1]] == 0) --shown_;
    size_ = 3 + 5 + 5 + 4 + 3 * shown_ + code_.size_of(counts);
    for (const Entry& entry : entries_) size_ += entry.extra_bits;
  }

  std::size_t size() const { return size_; }

  void put(Bits& bits) const {
    bits.put(4, 3);
    bits.put(static_cast<uint32_t>(literal_count_ - kFirstLength), 5);
    bits.put(static_cast<uint32_t>(distance_count_ - 1), 5);
    bits.put(static_cast<uint32_t>(shown_ - 4), 4);
    for (std::size_t i = 0; i < shown_; ++i) bits.put(code_.length(kHeaderOrder[i]), 3);
    for (const Entry& entry : entries_) {
      code_.put(bits, entry.symbol);
      bits.put(entry.extra, entry.extra_bits);
    }
  }

 private:
  struct Entry {
    uint8_t symbol;
    uint8_t extra_bits;
    uint32_t extra;
  };

  void repeat(uint8_t symbol, uint8_t extra_bits, std::size_t least, std::size_t most, std::size_t& count) {
    std::size_t taken = std::min(count, most);
    entries_.push_back({symbol, extra_bits, static_cast<uint32_t>(taken - least)});
    count -= taken;
  }

  void run(uint8_t length, std::size_t count) {
    if (length == 0) {
      while (count >= 11) repeat(18, 7, 11, 138, count);
      if (count >= 3) repeat(17, 3, 3, 10, count);
    } else {
      entries_.push_back({length, 0, 0});
      --count;
      while (count >= 3) repeat(16, 2, 3, 6, count);
    }
    for (; count > 0; --count) entries_.push_back({length, 0, 0});
  }

  std::size_t literal_count_, distance_count_;
  std::vector<Entry> entries_;
  HuffmanCode code_{{}};
  std::size_t shown_ = kHeaderOrder.size();
  std::size_t size_ = 0;
};

// --- matches

constexpr std::size_t kWindow = 32768;
constexpr std::size_t kShortest = 4;  // the shortest match to search for
constexpr std::size_t kLongest = 258;
constexpr std::size_t kLookahead = kShortest + kLongest;
constexpr std::size_t kNotLazy = 16;  // after a match of this length the next position is not tried
constexpr std::size_t kNearForShortest = 4096;
constexpr std::size_t kBlockTokens = 16384;
constexpr unsigned kHashBits = 17;

struct Token {
  uint16_t value;     // a byte, or the length of a match
  uint16_t distance;  // 0 for a byte
};

class Compressor {
 public:
  Compressor(std::string_view input, DeflateEffort effort)
      : input_(input),
        good_enough_(effort == DeflateEffort::kFaster ? 32 : 128),
        tries_(effort == DeflateEffort::kFaster ? 32 : 128),
        end_(std::min(input.size(), 2 * kWindow)),
        heads_(std::size_t{1} << kHashBits),
        before_(kWindow) {}

  std::string run(bool to_the_last) {
    struct Match {
      std::size_t length = kShortest - 1;
      std::size_t distance = 0;
    };
    Match previous;
    bool waits = false;  // the byte before `at` is not in a token yet
    for (std::size_t at = 0; at < input_.size();) {
      move_window(at);
      std::size_t candidate = remember(at);
      Match match;
      if (end_ - at > previous.length && previous.length < kNotLazy)
        search(at, candidate, match.length, match.distance);
      if (previous.length >= kShortest && match.length <= previous.length) {
        tokens_.push_back({static_cast<uint16_t>(previous.length), static_cast<uint16_t>(previous.distance)});
        std::size_t after = at - 1 + previous.length;
        while (++at < after) remember(at);
        match = {};
        waits = false;
        if (tokens_.size() == kBlockTokens) end_block(at);
      } else {
        if (waits) literal(at - 1);
        waits = true;
        if (tokens_.size() == kBlockTokens) end_block(at);
        ++at;
      }
      previous = match;
    }
    if (waits) literal(input_.size() - 1);
    if (!tokens_.empty()) end_block(input_.size());
    bits_.stored("", to_the_last);
    return bits_.take();
  }

 private:
  void literal(std::size_t at) { tokens_.push_back({static_cast<uint8_t>(input_[at]), 0}); }

  // Go's encoder reads through a 64 KiB window that advances by half its size.
  void move_window(std::size_t at) {
    if (end_ == input_.size() || end_ - at >= kLookahead) return;
    start_ += kWindow;
    end_ = std::min(input_.size(), start_ + 2 * kWindow);
  }

  // Indexes the four bytes at `at`. Returns the last position with the same hash, plus one.
  std::size_t remember(std::size_t at) {
    if (at + kShortest > end_) return 0;
    uint32_t word = 0;
    for (std::size_t i = 0; i < 4; ++i) word = word << 8 | static_cast<uint8_t>(input_[at + i]);
    std::size_t& head = heads_[word * 0x1e35a7bd >> (32 - kHashBits)];
    std::size_t last = head;
    before_[at % kWindow] = last;
    head = at + 1;
    return last;
  }

  void search(std::size_t at, std::size_t candidate, std::size_t& length, std::size_t& distance) const {
    std::size_t most = std::min(kLongest, end_ - at);
    for (int tries = tries_; tries > 0 && candidate > start_ && candidate + kWindow > at; --tries) {
      std::size_t position = candidate - 1;
      std::size_t same = 0;
      while (same < most && input_[position + same] == input_[at + same]) ++same;
      if (same > length && (same > kShortest || at - position <= kNearForShortest)) {
        length = same;
        distance = at - position;
        if (same >= std::min(good_enough_, most)) return;
      }
      if (position + kWindow == at) return;  // its predecessor has been overwritten
      candidate = before_[position % kWindow];
    }
  }

  void end_block(std::size_t end) {
    Counts literals(kLiterals), distances(kDistanceBase.size());
    std::size_t extra = 0;
    for (const Token& token : tokens_) {
      if (token.distance == 0) {
        ++literals[token.value];
        continue;
      }
      std::size_t length = code_in(kLengthBase, token.value), distance = code_in(kDistanceBase, token.distance);
      ++literals[kFirstLength + length];
      ++distances[distance];
      extra += kLengthExtra[length] + std::size_t{kDistanceExtra[distance]};
    }
    ++literals[kEndOfBlock];
    auto used = [](const Counts& counts) {
      std::size_t count = counts.size();
      while (count > 0 && counts[count - 1] == 0) --count;
      return count;
    };
    if (used(distances) == 0) distances[0] = 1;
    static const HuffmanCode kFixedLiterals = HuffmanCode::fixed_literals(),
                             kFixedDistances = HuffmanCode::fixed_distances();
    HuffmanCode best_literals = HuffmanCode::best(literals, 15), best_distances = HuffmanCode::best(distances, 15);
    Header header(best_literals, used(literals), best_distances, used(distances));
    std::size_t fixed = 3 + kFixedLiterals.size_of(literals) + kFixedDistances.size_of(distances) + extra;
    std::size_t dynamic = header.size() + best_literals.size_of(literals) + best_distances.size_of(distances) + extra;
    std::string_view text = input_.substr(block_, end - block_);
    bool storable = block_ >= start_ && text.size() <= kLargestStored;
    if (storable && (text.size() + 5) * 8 < std::min(fixed, dynamic)) {
      bits_.stored(text);
    } else if (dynamic < fixed) {
      header.put(bits_);
      put_tokens(best_literals, best_distances);
    } else {
      bits_.put(2, 3);
      put_tokens(kFixedLiterals, kFixedDistances);
    }
    block_ = end;
    tokens_.clear();
  }

  void put_tokens(const HuffmanCode& literals, const HuffmanCode& distances) {
    for (const Token& token : tokens_) {
      if (token.distance == 0) {
        literals.put(bits_, token.value);
        continue;
      }
      std::size_t length = code_in(kLengthBase, token.value), distance = code_in(kDistanceBase, token.distance);
      literals.put(bits_, kFirstLength + length);
      bits_.put(token.value - uint32_t{kLengthBase[length]}, kLengthExtra[length]);
      distances.put(bits_, distance);
      bits_.put(token.distance - uint32_t{kDistanceBase[distance]}, kDistanceExtra[distance]);
    }
    literals.put(bits_, kEndOfBlock);
  }

  std::string_view input_;
  std::size_t good_enough_;          // a match of this length ends the search for a better one
  int tries_;                        // how many earlier positions to try
  std::size_t start_ = 0, end_;      // the window
  std::size_t block_ = 0;            // where the tokens begin
  std::vector<std::size_t> heads_;   // by hash: the last position, plus one
  std::vector<std::size_t> before_;  // by position in half a window: the previous one with the same hash, plus one
  std::vector<Token> tokens_;
  Bits bits_;
};

}  // namespace

std::string deflate(std::string_view input, DeflateEffort effort) {
  return Compressor(input, effort).run(true);
}

std::string deflate_flushed(std::string_view input) {
  return Compressor(input, DeflateEffort::kNormal).run(false);
}

}  // namespace terrace::lang
