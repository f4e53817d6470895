# shellcheck shell=bash
# Checks the system and builds the programs, for the two commands and cluster/demo. The current directory
# must be the repository. require_supported_system() also runs in Bash 3.2, which macOS has.

cannot_build() { # reason
    {
        echo "Cannot build Quorder here: $1."
        echo "To run three nodes and the web UI (http://127.0.0.1:7480/) in containers instead:"
        printf '  cd %q && docker compose up -d\n' "$PWD/cluster"
        echo "docs/operate/install.md has the next steps, and other ways to install."
    } >&2
    exit 1
}

is_older() { # version, other version
    ! printf '%s\n' "$2" "$1" | sort -CV
}

# Prints the installed version, or else the one that apt would install, or nothing if neither is known.
available_version() { # Debian package, command that prints the installed version
    { "${@:2}" || LC_ALL=C apt-cache policy "$1" | grep Candidate:; } 2>/dev/null |
        grep -oE '[0-9]+(\.[0-9]+)+' | sed -n 1p || true
}

# Exits if a build is certain to fail. Installs nothing.
require_supported_system() {
    local version oldest rejected
    case $(uname -sm) in
    "Linux x86_64" | "Linux aarch64") ;;
    Linux*) # The build cannot download libraft for this processor.
        [[ $(available_version libraft-dev pkg-config --modversion raft) == 0.15.0 ]] ||
            cannot_build "on $(uname -m), it needs the system's own libraft 0.15.0"
        ;;
    Darwin*) cannot_build "it needs Linux, and this is macOS" ;;
    *) cannot_build "it needs Linux, and this is $(uname -s)" ;;
    esac

    version=$(available_version librocksdb-dev pkg-config --modversion rocksdb)
    oldest=$(sed -n 's/^set(rocksdb_oldest \(.*\))/\1/p' src/rocksdb.cmake)
    rejected=$(sed -n 's/^set(rocksdb_first_rejected \(.*\))/\1/p' src/rocksdb.cmake)
    if [[ -n $version ]] && { is_older "$version" "$oldest" || ! is_older "$version" "$rejected"; }; then
        cannot_build "it needs RocksDB $oldest or later, but below $rejected, and this system has $version"
    fi
}

cmake_version() {
    cmake --version | sed -n '1s/.* //p'
}

# Puts a current CMake on the PATH.
provide_cmake() {
    cluster/cmake && export PATH=$PWD/build/cmake/bin:$PATH
}

# Reads lines "BUILT TOTAL". Without a terminal, prints only the steps from 10 % to 90 %, to keep logs short.
show_progress() {
    local built total tenths shown=0
    while read -r built total; do
        tenths=$((built < total ? 10 * built / total : 0))
        if [[ -t 1 ]] || ((tenths > shown)); then
            echo "  $built of $total files"
            shown=$tenths
        fi
    done
}

# Builds the programs in build/release, but not the tests that tests/run may have added there.
build_programs() { # log file
    local configure=(cmake --preset release)
    provide_cmake || cannot_build "CMake is missing or too old"
    mkdir -p run
    echo "Building a release. The compiler output is in $1."
    {
        flock 0 # Several demos may start at once.
        [[ -f build/release/build.ninja ]] || configure+=(-DBUILD_TESTING=OFF)
        # A build would regenerate itself with the CMake that configured it, which may be too old by now.
        { [[ -f build/release/build.ninja && -d build/release/CMakeFiles/$(cmake_version) ]] ||
            "${configure[@]}"; } &&
            NINJA_STATUS='[%f/%t] ' cmake --build --preset release --target src/all tools/all
    } <CMakePresets.json 2>&1 | tee "$1" |
        sed -unE 's|^\[([0-9]*[02468]0)/([0-9]+)\].*|\1 \2|p' | show_progress && return
    tail -n 30 "$1" >&2
    cannot_build "the build failed; see $1"
}
