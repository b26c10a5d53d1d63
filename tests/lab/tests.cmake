# The cases of the lab are the tests lab/CLASS[.CASE] of the release build.
if(NOT CMAKE_BUILD_TYPE STREQUAL Release)
  return()
endif()

# `check all` runs these classes: deploys, volumes, rolls, upgrades, and the installed program. The others have the
# label "manual".
set(ci_classes RealApplication BrokenDeploys Redeploys DebiansVersions PublicDeploys KeepingVersions Disturbed Silence
  KeepingData PublicRolls FromTheLastRelease Installed Confined ComingBack Operating BadUpdate FedoraShape SmallNodes
  Cloned FromSource ComposeUp Endings Cancelling Surviving Drill OrdinaryFiles Weekly)
# `check` runs this one.
set(quick_class Cloned)
# These take the longest, and start first.
set(long_classes Carrying Losing Faults Shop KeepingData FollowingTheLoad Repairing FromAnOlderEtcd FromTheLastRelease
  Silence UnderWrites BadDays Upkeep BadUpdate MendedUpdate StuckUpdate BrokenDeploys PublicRolls Drill Weekly)
# These start last, so that no long case runs alone at the end.
set(short_classes DebiansVersions)
# These are mostly idle, and in the pool "waiting" (scheduling.cmake).
set(idle_classes Silence KeepingData BadUpdate ComposeUp Endings Messages)
# These judge how long a node needs to boot, pull and start. Other labs would take its processors, so only computing
# tests run next to them.
set(timed_cases FromTheLastRelease.test_a_worker_with_the_old_agent_dies_and_loses_no_write)
# These emulate processors, and take two slots.
set(qemu_classes Machines SharedVolumes VirtualAddresses SurvivingUnflushed)

# lab_test(CLASS[.CASE] SCRIPT [ARGUMENT...])
function(lab_test case)
  string(REGEX REPLACE "\\..*" "" class ${case})
  set(pool labs)
  if(class IN_LIST idle_classes)
    set(pool waiting)
  endif()
  set(cost 100)
  if(class IN_LIST long_classes)
    set(cost 10000)
  elseif(class IN_LIST short_classes)
    set(cost 1)
  endif()
  terrace_test(lab/${case} ${pool} ${cost} ${python} ${ARGN})
  set_tests_properties(lab/${case} PROPERTIES TIMEOUT 3600)
  if(NOT class IN_LIST ci_classes)
    set_tests_properties(lab/${case} PROPERTIES LABELS manual)
  elseif(NOT class STREQUAL quick_class)
    set_tests_properties(lab/${case} PROPERTIES LABELS extended)
  endif()
  if(case IN_LIST timed_cases)
    set_tests_properties(lab/${case} PROPERTIES RESOURCE_GROUPS "labs:${lab_slots},waiting:${waiting_slots}")
  endif()
  if(class IN_LIST qemu_classes)
    set_tests_properties(lab/${case} PROPERTIES RESOURCE_GROUPS labs:2)
  elseif(class STREQUAL Installed)
    set_tests_properties(lab/${case} PROPERTIES FIXTURES_REQUIRED packages)
  elseif(class STREQUAL FromTheLastRelease)
    set_tests_properties(lab/${case} PROPERTIES FIXTURES_REQUIRED last_release)
  endif()
endfunction()

file(GLOB scripts CONFIGURE_DEPENDS ${CMAKE_CURRENT_LIST_DIR}/*.py)
foreach(script ${scripts})
  python_cases(${script} cases)
  foreach(case ${cases})
    lab_test(${case} ${script} ${case})
  endforeach()
endforeach()

# One seed of the drill: the death of the only etcd node, a broken and a good deploy, a terminated worker with a volume,
# and lost gossip.
lab_test(Drill ${PROJECT_SOURCE_DIR}/tests/drill/drill.py 5 -seed 115466)
