# The cases of the lab are the tests lab/CLASS[.CASE] of the release build.
if(NOT CMAKE_BUILD_TYPE STREQUAL Release)
  return()
endif()

# `check all` runs these classes, which have the label "ci": deploys, volumes, rolls, upgrades, and the installed program.
set(ci_classes RealApplication BrokenDeploys Redeploys DebiansVersions PublicDeploys Settings KeepingVersions
  Disturbed Silence KeepingData PublicRolls Rolling FromTheLastRelease Installed Confined ComingBack Operating
  BadUpdate FedoraShape SmallNodes Cloned)
# These take the longest, and start first.
set(long_classes Carrying Losing Faults Shop KeepingData FollowingTheLoad Repairing FromTheRelease FromTheLastRelease
  Silence UnderWrites BadDays Upkeep BadUpdate MendedUpdate StuckUpdate)
# These start last, so that no long case runs alone at the end.
set(short_classes DebiansVersions Settings Installed Rolling)
# A lab takes two of ctest's slots. These are mostly idle, and take one.
set(idle_classes Silence KeepingData BadUpdate)
# These emulate processors, and take six.
set(qemu_classes Machines SharedVolumes)

set(lab_environment "TERRACE=$<TARGET_FILE:terrace>;PYTHONPATH=${PROJECT_SOURCE_DIR}/tests/harness:${PROJECT_SOURCE_DIR}")

file(GLOB scripts CONFIGURE_DEPENDS ${CMAKE_CURRENT_LIST_DIR}/*.py)
foreach(script ${scripts})
  python_cases(${script} cases)
  foreach(case ${cases})
    string(REGEX REPLACE "\\..*" "" class ${case})
    add_test(NAME lab/${case} COMMAND ${PROJECT_SOURCE_DIR}/.venv/bin/python -B ${script} ${case})
    set_tests_properties(lab/${case} PROPERTIES TIMEOUT 3600 SKIP_RETURN_CODE 77 PROCESSORS 2 COST 100
      ENVIRONMENT "${lab_environment}")
    if(class IN_LIST ci_classes)
      set_tests_properties(lab/${case} PROPERTIES LABELS ci)
    endif()
    if(class IN_LIST long_classes)
      set_tests_properties(lab/${case} PROPERTIES COST 10000)
    elseif(class IN_LIST short_classes)
      set_tests_properties(lab/${case} PROPERTIES COST 1)
    endif()
    if(class IN_LIST idle_classes)
      set_tests_properties(lab/${case} PROPERTIES PROCESSORS 1)
    elseif(class IN_LIST qemu_classes)
      set_tests_properties(lab/${case} PROPERTIES PROCESSORS 6)
    endif()
  endforeach()
endforeach()

# One seed of the drill: a broken and two good deploys, lost gossip, a frozen manager and a terminated node.
add_test(NAME lab/Drill COMMAND ${PROJECT_SOURCE_DIR}/.venv/bin/python -B ${PROJECT_SOURCE_DIR}/tests/drill/drill.py
  6 -seed 1025)
set_tests_properties(lab/Drill PROPERTIES TIMEOUT 3600 SKIP_RETURN_CODE 77 LABELS ci PROCESSORS 2 COST 10000
  ENVIRONMENT "${lab_environment}")
