# Tests of the platform's files.
foreach(name files units makefile docs cluster)
  terrace_test(platform/${name} computing 10 ${python} ${CMAKE_CURRENT_LIST_DIR}/${name}_test.py)
endforeach()

# engine_test.py has the same expectations of terrace and of stock Terraform: they are its answers.
terrace_test(platform/terrace computing 10 ${python} ${CMAKE_CURRENT_LIST_DIR}/engine_test.py $<TARGET_FILE:terrace>)
terrace_test(platform/terraform computing 300 ${python} ${CMAKE_CURRENT_LIST_DIR}/engine_test.py terraform)
