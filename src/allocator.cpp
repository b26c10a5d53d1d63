// The program allocates with mimalloc: a large plan makes millions of small objects. mimalloc's own operator new ends
// the program when memory is used up; this one throws, so that main.cpp can say why.
#include <mimalloc.h>

#include <cstddef>
#include <new>

void* operator new(std::size_t size) {
  void* memory = mi_malloc(size);
  if (memory == nullptr) throw std::bad_alloc();
  return memory;
}

void* operator new[](std::size_t size) {
  return operator new(size);
}

void operator delete(void* memory) noexcept {
  mi_free(memory);
}

void operator delete[](void* memory) noexcept {
  mi_free(memory);
}

void operator delete(void* memory, std::size_t /*size*/) noexcept {
  mi_free(memory);
}

void operator delete[](void* memory, std::size_t /*size*/) noexcept {
  mi_free(memory);
}
