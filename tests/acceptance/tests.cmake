# Tests of the whole program against an emulated AWS. Each FOLDER/NAME_test.py is the test acceptance/NAME.
function(acceptance_test name script)
  add_test(NAME acceptance/${name} COMMAND ${PROJECT_SOURCE_DIR}/.venv/bin/python ${script} ${ARGN})
  set(environment TERRACE=$<TARGET_FILE:terrace> TERRACED=$<TARGET_FILE:terraced> PYTHONDONTWRITEBYTECODE=1
    PYTHONPATH=${PROJECT_SOURCE_DIR}/tests/harness:${PROJECT_SOURCE_DIR})
  set_tests_properties(acceptance/${name} PROPERTIES ENVIRONMENT "${environment}" TIMEOUT 1500 SKIP_RETURN_CODE 77)
endfunction()

if(TARGET terrace)
  file(GLOB scripts CONFIGURE_DEPENDS ${CMAKE_CURRENT_LIST_DIR}/*/*_test.py)
  foreach(script ${scripts})
    string(REGEX REPLACE ".*/(.*)_test.py" "\\1" name ${script})
    if(name MATCHES "^(types|answers)$")
      foreach(half 1 2)
        acceptance_test(${name}_${half} ${script} --part ${half}/2)
      endforeach()
    elseif(name STREQUAL agent AND CMAKE_CXX_FLAGS_DEBUG MATCHES "-fsanitize")
      # An agent with sanitizers needs libraries that its archive does not bring.
    else()
      acceptance_test(${name} ${script})
    endif()
  endforeach()
  # Where no earlier run says how long each test takes, the longest begin first.
  foreach(name terraced types_1 types_2 answers_1 answers_2 keys lab certs adopt kill package referee)
    set_tests_properties(acceptance/${name} PROPERTIES COST 100)
  endforeach()
endif()
