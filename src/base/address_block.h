// CIDR blocks of IPv4 and IPv6, written as ADDRESS/BITS or as an address alone.
#pragma once

#include <string_view>

namespace terrace {

bool is_address_block(std::string_view text);

// These are false if one of the texts is no block.
bool is_in_block(std::string_view inner, std::string_view outer);
bool blocks_overlap(std::string_view one, std::string_view other);

}  // namespace terrace
