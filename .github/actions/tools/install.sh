#!/usr/bin/env bash
# install.sh PREFIX: installs GCC, CMake, Java, Maven and Python from conda-forge, with their commands in PREFIX/bin.
# GCC compiles with the system's headers and libraries. PREFIX/lib gets its C++ library, and nothing else of conda's.
set -euo pipefail
prefix=$1 tools=$1/conda gcc=$1/gcc
source=$(dirname "$0")/../../..
micromamba create --yes --quiet --prefix "$tools" --override-channels --channel conda-forge \
  cmake=4.4 openjdk=25 maven "python=$(<"$source/.python-version")"
"$source/scripts/install_gcc.sh" "$gcc"
mkdir -p "$prefix"/{bin,lib}
ln -sf "$tools"/bin/{cmake,cpack,ctest,java,javac,mvn,python3} "$prefix/bin"
for name in g++ c++; do ln -sf "$gcc/bin/g++" "$prefix/bin/$name"; done
cp -L "$gcc"/conda/lib/{libstdc++.so.6,libgcc_s.so.1} "$prefix/lib"
