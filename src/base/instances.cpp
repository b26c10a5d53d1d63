#include "base/instances.h"

template class std::basic_string<char>;
template class std::vector<std::string>;
template class std::vector<std::coroutine_handle<>>;
template class std::deque<std::coroutine_handle<>>;
template class terrace::Task<bool>;
template class std::vector<std::string_view>;
template class std::vector<uint32_t>;
template class std::vector<std::pair<std::string, std::string>>;
template class std::map<std::string, std::string>;
template class std::_Rb_tree<std::string, std::pair<const std::string, std::string>,
                             std::_Select1st<std::pair<const std::string, std::string>>, std::less<std::string>>;
template class std::set<std::string>;
template class std::_Rb_tree<std::string, std::string, std::_Identity<std::string>, std::less<std::string>>;
template class std::basic_string_view<char>;
template class std::allocator<char>;
template class terrace::Result<std::string, std::string>;
template class terrace::Task<terrace::Status<std::string>>;
template class terrace::Task<terrace::Status<>>;
