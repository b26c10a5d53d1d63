#include "lang/number.h"

#include <algorithm>
#include <functional>

#include <gmp.h>
#include <mpfr.h>

namespace terrace::lang {

namespace {

constexpr mpfr_prec_t kWrittenBits = 512;
constexpr mpfr_prec_t kDoubleBits = 53;
constexpr mpfr_prec_t kCountedBits = 64;
constexpr mpfr_rnd_t kRound = MPFR_RNDN;
// Powers of two beyond which a number is infinite or zero: its digits would fill the memory.
constexpr mpfr_exp_t kLargestExponent = 1 << 16;
constexpr int64_t kLargestDoubleInteger = int64_t{1} << kDoubleBits;

struct Integer {
  mpz_t value;
  Integer() { mpz_init(value); }
  ~Integer() { mpz_clear(value); }
  Integer(const Integer&) = delete;
  Integer& operator=(const Integer&) = delete;

  std::string digits() const {
    std::string text(mpz_sizeinbase(value, 10) + 2, '\0');
    mpz_get_str(text.data(), 10, value);
    text.resize(text.find('\0'));
    return text;
  }
};

// Digits of a decimal fraction: the last has the weight 10^-scale.
struct Decimal {
  std::string digits;
  std::size_t scale = 0;

  std::size_t significant() const { return digits.find_last_not_of('0') + 1; }
  char at(std::size_t i) const { return i < digits.size() ? digits[i] : '0'; }

  // Leaves `count` digits; the others become zeros.
  void shorten(std::size_t count, bool up) {
    std::fill(digits.begin() + static_cast<std::ptrdiff_t>(count), digits.end(), '0');
    for (std::size_t i = count; up && i-- > 0;) {
      if (digits[i] != '9') {
        ++digits[i];
        return;
      }
      digits[i] = '0';
    }
  }
  bool nearer_to_next(std::size_t count) const {
    if (at(count) == '5' && significant() == count + 1) return count > 0 && (digits[count - 1] - '0') % 2 == 1;
    return at(count) >= '5';
  }
};

// mantissa * 2^exponent, exactly, with zeros in front to be `width` digits long.
Decimal decimal(const Integer& mantissa, mpfr_exp_t exponent, std::size_t width) {
  Integer whole;
  Decimal result;
  if (exponent >= 0) {
    mpz_mul_2exp(whole.value, mantissa.value, static_cast<mp_bitcnt_t>(exponent));
  } else {
    result.scale = static_cast<std::size_t>(-exponent);
    mpz_ui_pow_ui(whole.value, 5, result.scale);
    mpz_mul(whole.value, whole.value, mantissa.value);
  }
  result.digits = whole.digits();
  if (result.digits.size() < width) result.digits.insert(0, width - result.digits.size(), '0');
  return result;
}

// The shortest decimal between the points half-way to the next numbers of the same precision. Where two of a length are
// there, the nearer one is taken.
Decimal shortest_decimal(const mpfr_t value) {
  Integer mantissa;
  mpfr_exp_t exponent = mpfr_get_z_2exp(mantissa.value, value) - 1;
  mpz_abs(mantissa.value, mantissa.value);
  bool even = mpz_even_p(mantissa.value) != 0;  // then the points themselves round to this number, too
  mpz_mul_2exp(mantissa.value, mantissa.value, 1);
  Integer below, above;
  mpz_sub_ui(below.value, mantissa.value, 1);
  mpz_add_ui(above.value, mantissa.value, 1);
  Decimal high = decimal(above, exponent, 0);
  high.digits.insert(0, 1, '0');  // room for a carry
  Decimal low = decimal(below, exponent, high.digits.size());
  Decimal exact = decimal(mantissa, exponent, high.digits.size());
  std::size_t count = exact.significant();
  for (std::size_t i = 0; i < count; ++i) {
    char digit = exact.digits[i];
    bool down = low.digits[i] != digit || (even && i + 1 == low.significant());
    bool up = high.digits[i] != digit && (even || digit + 1 < high.digits[i] || i + 1 < high.significant());
    if (!down && !up) continue;
    exact.shorten(i + 1, up && (!down || exact.nearer_to_next(i + 1)));
    break;
  }
  return exact;
}

}  // namespace

struct Number::Big {
  mpfr_t value;
  explicit Big(mpfr_prec_t bits) { mpfr_init2(value, bits); }
  ~Big() { mpfr_clear(value); }
  Big(const Big&) = delete;
  Big& operator=(const Big&) = delete;
};

Number::Number(std::shared_ptr<const Big> big) : big_(std::move(big)) {}

long Number::bits() const {
  return big_ ? mpfr_get_prec(big_->value) : static_cast<long>(bits_);
}

bool Number::is_plain() const {
  return !big_ && (bits_ >= kCountedBits || (small_ >= -kLargestDoubleInteger && small_ <= kLargestDoubleInteger));
}

std::shared_ptr<Number::Big> Number::make(const Number& a, const Number& b) {
  return std::make_shared<Big>(std::max(a.bits(), b.bits()));
}

Number Number::of_integers(int64_t value, const Number& a, const Number& b) {
  Number result(value);
  result.bits_ = std::max(a.bits_, b.bits_);
  return result;
}

std::shared_ptr<const Number::Big> Number::big() const {
  if (big_) return big_;
  auto big = std::make_shared<Big>(bits());
  mpfr_set_sj(big->value, small_, kRound);
  return big;
}

// Integers that fit go inline, so that equal numbers have one form.
Number Number::normalized(std::shared_ptr<const Big> big) {
  if (mpfr_regular_p(big->value) != 0 && std::abs(mpfr_get_exp(big->value)) > kLargestExponent)
    return mpfr_get_exp(big->value) > 0 ? infinity(mpfr_sgn(big->value) < 0) : Number();
  if (mpfr_integer_p(big->value) != 0 && mpfr_fits_intmax_p(big->value, MPFR_RNDZ) != 0) {
    Number result(static_cast<int64_t>(mpfr_get_sj(big->value, MPFR_RNDZ)));
    result.bits_ = static_cast<uint32_t>(mpfr_get_prec(big->value));
    return result;
  }
  return Number(std::move(big));
}

Number Number::from_double(double value) {
  auto big = std::make_shared<Big>(kDoubleBits);
  mpfr_set_d(big->value, value, kRound);
  return normalized(big);
}

Number Number::infinity(bool negative) {
  auto big = std::make_shared<Big>(kWrittenBits);
  mpfr_set_inf(big->value, negative ? -1 : 1);
  return Number(std::shared_ptr<const Big>(big));
}

std::optional<Number> Number::parse(std::string_view text) {
  std::size_t at = 0;
  bool zero = true;
  auto digits = [&](bool of_mantissa) {
    std::size_t start = at;
    for (; at < text.size() && text[at] >= '0' && text[at] <= '9'; ++at)
      zero = zero && (text[at] == '0' || !of_mantissa);
    return at - start;
  };
  if (at < text.size() && (text[at] == '-' || text[at] == '+')) ++at;
  std::size_t whole = digits(true);
  std::size_t fraction = 0;
  bool plain = true;
  if (at < text.size() && text[at] == '.') {
    ++at;
    fraction = digits(true);
    plain = false;
  }
  if (whole + fraction == 0) return std::nullopt;
  if (at < text.size() && (text[at] == 'e' || text[at] == 'E')) {
    ++at;
    if (at < text.size() && (text[at] == '-' || text[at] == '+')) ++at;
    if (digits(false) == 0) return std::nullopt;
    plain = false;
  }
  if (at != text.size()) return std::nullopt;
  if (plain && text.size() <= 18) {
    Number result(static_cast<int64_t>(std::strtoll(std::string(text).c_str(), nullptr, 10)));
    result.bits_ = kWrittenBits;
    return result;
  }
  auto big = std::make_shared<Big>(kWrittenBits);
  if (mpfr_set_str(big->value, std::string(text).c_str(), 10, kRound) != 0) return std::nullopt;
  Number result = normalized(big);
  if (result.is_infinite() || (result.sign() == 0 && !zero)) return std::nullopt;
  return result;
}

std::optional<Number> Number::parse_integer(std::string_view text, int base) {
  std::string digits(text);
  bool negative = digits.starts_with('-');
  if (negative || digits.starts_with('+')) digits.erase(0, 1);
  if (digits.empty()) return std::nullopt;
  for (char& c : digits) {
    bool lower = c >= 'a' && c <= 'z', upper = c >= 'A' && c <= 'Z';
    // Up to base 36 letters count without case; above it the reference begins with the lower case, GMP with the upper.
    int value = c >= '0' && c <= '9' ? c - '0' : lower ? c - 'a' + 10 : upper ? c - 'A' + (base <= 36 ? 10 : 36) : 99;
    if (value >= base) return std::nullopt;
    if (base > 36 && (lower || upper)) c = static_cast<char>(c ^ 0x20);
  }
  Integer integer;
  mpz_set_str(integer.value, digits.c_str(), base);
  auto big = std::make_shared<Big>(std::max(kCountedBits, static_cast<mpfr_prec_t>(mpz_sizeinbase(integer.value, 2))));
  mpfr_set_z(big->value, integer.value, kRound);
  if (negative) mpfr_neg(big->value, big->value, kRound);
  return normalized(big);
}

bool Number::is_integer() const {
  return !big_ || mpfr_integer_p(big_->value) != 0;
}
bool Number::is_infinite() const {
  return big_ && mpfr_inf_p(big_->value) != 0;
}
int Number::sign() const {
  return big_ ? mpfr_sgn(big_->value) : (small_ > 0) - (small_ < 0);
}

std::optional<int64_t> Number::to_int64() const {
  return big_ ? std::nullopt : std::optional<int64_t>(small_);
}

double Number::to_double() const {
  return big_ ? mpfr_get_d(big_->value, kRound) : static_cast<double>(small_);
}

std::string Number::text() const {
  if (is_plain()) return std::to_string(small_);
  if (is_infinite()) return sign() < 0 ? "-Inf" : "+Inf";
  Decimal decimal = shortest_decimal(big()->value);
  std::string& digits = decimal.digits;
  if (digits.size() <= decimal.scale) digits.insert(0, decimal.scale + 1 - digits.size(), '0');
  if (decimal.scale > 0) {
    std::size_t point = digits.size() - decimal.scale;
    digits.erase(std::max(decimal.significant(), point));
    if (digits.size() > point) digits.insert(point, 1, '.');
  }
  digits.erase(0, std::min(digits.find_first_not_of('0'), digits.find('.') - 1));
  return (sign() < 0 ? "-" : "") + digits;
}

std::size_t Number::hash() const {
  bool exact = !big_ && small_ >= -kLargestDoubleInteger && small_ <= kLargestDoubleInteger;
  return exact ? std::hash<int64_t>()(small_) : std::hash<double>()(to_double());
}

Number Number::operator-() const {
  auto result = make(*this, *this);
  mpfr_neg(result->value, big()->value, kRound);
  return normalized(result);
}

Number operator+(const Number& a, const Number& b) {
  int64_t sum = 0;
  if (!a.big_ && !b.big_ && !__builtin_add_overflow(a.small_, b.small_, &sum)) {
    if (Number result = Number::of_integers(sum, a, b); result.is_plain()) return result;
  }
  auto result = Number::make(a, b);
  mpfr_add(result->value, a.big()->value, b.big()->value, kRound);
  return Number::normalized(result);
}

Number operator-(const Number& a, const Number& b) {
  int64_t difference = 0;
  if (!a.big_ && !b.big_ && !__builtin_sub_overflow(a.small_, b.small_, &difference)) {
    if (Number result = Number::of_integers(difference, a, b); result.is_plain()) return result;
  }
  auto result = Number::make(a, b);
  mpfr_sub(result->value, a.big()->value, b.big()->value, kRound);
  return Number::normalized(result);
}

Number operator*(const Number& a, const Number& b) {
  int64_t product = 0;
  if (!a.big_ && !b.big_ && !__builtin_mul_overflow(a.small_, b.small_, &product)) {
    if (Number result = Number::of_integers(product, a, b); result.is_plain()) return result;
  }
  auto result = std::make_shared<Number::Big>(kWrittenBits);
  mpfr_mul(result->value, a.big()->value, b.big()->value, kRound);
  // Nothing of the product is lost: it is as precise as its digits need.
  mpfr_prec_t needed = std::max<mpfr_prec_t>(mpfr_min_prec(result->value), std::max(a.bits(), b.bits()));
  mpfr_prec_round(result->value, needed, kRound);
  return Number::normalized(result);
}

Number operator/(const Number& a, const Number& b) {
  if (!a.big_ && !b.big_ && b.small_ != 0 && b.small_ != -1 && a.small_ % b.small_ == 0) {
    if (Number result = Number::of_integers(a.small_ / b.small_, a, b); result.is_plain()) return result;
  }
  auto result = Number::make(a, b);
  mpfr_div(result->value, a.big()->value, b.big()->value, kRound);
  return Number::normalized(result);
}

Number operator%(const Number& a, const Number& b) {
  if (a.is_plain() && b.is_plain() && b.small_ != 0 && b.small_ != -1)
    return Number::of_integers(a.small_ % b.small_, a, a);
  // Not the exact remainder: what is left of a quotient that was rounded, in the precision of `a`.
  auto taken = std::make_shared<Number::Big>(a.bits());
  const std::shared_ptr<const Number::Big> quotient = (a / b).truncated().big();
  mpfr_set(taken->value, quotient->value, kRound);
  mpfr_mul(taken->value, b.big()->value, taken->value, kRound);
  mpfr_sub(taken->value, a.big()->value, taken->value, kRound);
  return Number::normalized(taken);
}

std::strong_ordering operator<=>(const Number& a, const Number& b) {
  if (a.is_plain() && b.is_plain()) return a.small_ <=> b.small_;
  const int order = mpfr_cmp(a.big()->value, b.big()->value);
  // A number of lower precision is the one that is written like it: what a state kept is no other number.
  if (order != 0 && a.bits() != b.bits() && a.to_double() == b.to_double() && a.text() == b.text())
    return std::strong_ordering::equal;
  return order <=> 0;
}

Number Number::floor() const {
  if (!big_ || is_infinite()) return *this;
  auto result = make(*this, *this);
  mpfr_floor(result->value, big_->value);
  return normalized(result);
}

Number Number::ceil() const {
  if (!big_ || is_infinite()) return *this;
  auto result = make(*this, *this);
  mpfr_ceil(result->value, big_->value);
  return normalized(result);
}

Number Number::truncated() const {
  return sign() < 0 ? ceil() : floor();
}

}  // namespace terrace::lang
