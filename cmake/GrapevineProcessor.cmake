# Makes other processors compute as x86-64 does, where the tests run. On arm64 `char` is unsigned by default, and a
# multiplication and an addition are fused, which rounds differently: a seed would give another simulation.
if(NOT CMAKE_SYSTEM_PROCESSOR STREQUAL "x86_64")
  add_compile_options(-fsigned-char -ffp-contract=off -Wno-psabi)
endif()
