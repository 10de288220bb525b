#!/usr/bin/env bash
# install_gcc.sh FOLDER [CONDA]: installs conda-forge's GCC 16 as FOLDER/bin/g++, for a Debian or Ubuntu that has an older one.
# It compiles with the system's headers and libraries. CONDA is micromamba, which is the default, mamba or conda.
set -euo pipefail
folder=$(realpath -m "${1:?usage: install_gcc.sh FOLDER [CONDA]}") conda=${2:-micromamba}
processor=$(uname -m)
"$conda" create --yes --quiet --prefix "$folder/conda" --override-channels --channel conda-forge "gxx_impl_linux-${processor#x86_}=16"
# This file would make each program load its libraries from conda's folder, also after it has been packaged.
rm -f "$folder"/conda/lib/gcc/*/*/specs

libraries=/usr/lib/$processor-linux-gnu
system="--sysroot=/ -idirafter /usr/include/$processor-linux-gnu -B$libraries -Wl,-rpath-link,$libraries"
mkdir -p "$folder/bin"
printf '#!/usr/bin/env bash\nexec %q %s "$@"\n' "$folder/conda/bin/$processor-conda-linux-gnu-g++" "$system" >"$folder/bin/g++"
chmod +x "$folder/bin/g++"
