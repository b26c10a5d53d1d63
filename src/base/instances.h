// Templates that nearly every source uses. They are compiled once, in instances.cpp: see cmake/compile_time.cmake.
#pragma once

#include <coroutine>
#include <cstdint>
#include <deque>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "base/task.h"

extern template class std::basic_string<char>;
extern template class std::vector<std::string>;
extern template class std::vector<std::coroutine_handle<>>;
extern template class std::deque<std::coroutine_handle<>>;
extern template class terrace::Task<bool>;
extern template class std::vector<std::string_view>;
extern template class std::vector<uint32_t>;
extern template class std::vector<std::pair<std::string, std::string>>;
extern template class std::map<std::string, std::string>;
extern template class std::_Rb_tree<std::string, std::pair<const std::string, std::string>,
                                    std::_Select1st<std::pair<const std::string, std::string>>, std::less<std::string>>;
extern template class std::set<std::string>;
extern template class std::_Rb_tree<std::string, std::string, std::_Identity<std::string>, std::less<std::string>>;
extern template class std::basic_string_view<char>;
extern template class std::allocator<char>;
extern template class terrace::Result<std::string, std::string>;
extern template class terrace::Task<terrace::Status<std::string>>;
extern template class terrace::Task<terrace::Status<>>;
