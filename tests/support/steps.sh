# shellcheck shell=bash
# Runs, times and counts the steps of tests/run and .ci/run. A step NAME is the function step_NAME. It
# returns 0, 77 if it cannot run on this host, or another status if it has failed.
#
# Steps run one after another, except those in $background, and each may use all cores. They store their
# results in the folder $logs:
#   NAME.log      the output of the step
#   NAME/         the output of each of its tests
#   NAME.result   passed, failed and skipped tests, and seconds
#   NAME.report   the details of failures and skips, which summarize() prints
#   NAME.times    the seconds of each of its tests
#   NAME.cpu      the processor time of each class of system tests, with its nodes and tools
#   passed/       the results of passed steps by commit, script and mode, for --resume

logs=$PWD/run/tests
# shellcheck disable=SC2034 # Both scripts use it.
jobs=$(nproc)
mode=default # default, quick, all, thorough, release or full
only=()      # The steps of --only.
pattern=     # The argument of --test.
long_units=  # A pattern for the tests of ctest that no step runs.
script=      # tests/run or .ci/run
decisive=    # Steps whose failure ends the run at once, unless --keep-going is given.
resume=      # Not empty with --resume.
passed_steps= # The folder in passed/ for this run; empty if the tree has changes.
loggers=     # Children that are no steps, such as the tee of `> >(tee log)`.
closing_note= # Printed before the totals.
no_tests=5 # The exit status of pytest if it has selected nothing.
report_lines=40
# The lines that a step shows: of ctest, pytest and cluster/packages, and every twentieth of ninja.
progress='^ *[0-9]+\/[0-9]+ Test +#|^\[gw[0-9]+\] \[|^Installing [0-9]+ packages|^\[[0-9]*[02468]0\/[0-9]+\]'
background= # Steps that use the processor only while later steps leave it idle, or wait for them.
declare -A needs # For each step, the steps that must pass before it. It cannot need a later step.

# cluster/local records the cluster that it started last in the file $QUORDER_POINTER. The tests use
# their own file, so that the user's file stays unchanged.
export QUORDER_POINTER=$logs/pointer
# The tests build each client once for each value of QO_RUN.
export QO_RUN=$$-$EPOCHSECONDS
# Without cached bytecode, each of pytest's workers compiles all tests again.
unset PYTHONDONTWRITEBYTECODE
# cluster/venv and cluster/cmake fill the first two folders. Only root has the last two in its PATH.
export PATH=$PWD/build/venv/bin:$PWD/build/cmake/bin:$PATH:/usr/sbin:/sbin

usage() {
    sed -n '2,/^set/p' "$script" | sed -n 's/^# \{0,1\}//p'
}

# Prints the steps that the comment at the top of a script lists after a title.
listed_steps() { # script, title
    awk -v title="# $2: " 'index($0, title) == 1 { on = 1; $0 = "#  " substr($0, length(title)) }
        !/^#   / { on = 0 } on { print substr($0, 2) }' "$1" | xargs
}

contains() { # word, list
    [[ " ${*:2} " == *" $1 "* ]]
}

refuse() { # message
    echo "$script: $1" >&2
    exit 2
}

# Prints the folder that records the passed steps of this commit, or nothing if the tree has changes.
find_passed_steps() {
    local commit
    if [[ -e .git ]] && commit=$(git rev-parse HEAD 2>/dev/null) &&
        [[ -z $(git --no-optional-locks status --porcelain) ]]; then
        echo "$logs/passed/$commit-${script%/*}-$mode"
    fi
}

is_resumed() { # step
    [[ -n $resume && -f $passed_steps/$1.result ]]
}

# Makes --resume repeat steps, because the files that they have made or tested are gone.
forget_passed() { # steps
    local name
    for name in "$@"; do
        rm -f "$logs"/passed/*/"$name.result"
    done
}

# Once the tree has changed, the builds may differ from the commit for the rest of the run.
is_tree_unchanged() {
    [[ -n $passed_steps && $(find_passed_steps) == "$passed_steps" ]] || touch "$logs/edited"
    [[ ! -f $logs/edited ]]
}

prepare_logs() {
    passed_steps=$(find_passed_steps)
    if [[ -n $resume ]]; then
        ((${#only[@]} == 0)) || refuse "--resume cannot be combined with --only"
        [[ -n $passed_steps ]] || refuse "--resume needs a git checkout without uncommitted changes"
        [[ -d $passed_steps ]] || refuse "there is no such run to resume at this commit; omit --resume"
    elif [[ -n $passed_steps && ${#only[@]} -eq 0 ]]; then
        rm -rf "$passed_steps"
    fi
    mkdir -p "$logs" ${passed_steps:+"$passed_steps"}
    rm -f "$logs"/*.{result,times} "$logs"/{ended,edited}
}

read_options() { # script, its steps as one argument, options
    script=$1
    local steps=$2 name
    shift 2
    while (($# > 0)); do
        case $1 in
        --quick | --all | --thorough | --release | --full)
            mode=${1#--}
            usage | grep -qe "$script $1" || refuse "no option $1; see $script --help"
            ;;
        --keep-going) decisive= ;;
        --resume) resume=yes ;;
        --help) usage && exit 0 ;;
        --test)
            pattern=${2:-}
            shift
            [[ -n $pattern ]] || refuse "--test needs the name of a test"
            ;;
        --only)
            while [[ $# -gt 1 && $2 != -* ]]; do
                only+=("$2")
                shift
            done
            ((${#only[@]} > 0)) || refuse "--only needs one of: $steps"
            ;;
        -*) refuse "no option $1; see $script --help" ;;
        *) refuse "a step needs an option: $script --only $1" ;;
        esac
        shift
    done
    for name in "${only[@]}"; do
        contains "$name" "$steps" || refuse "no step '$name'; there are: $steps"
    done
    [[ -z $pattern || ${#only[@]} -eq 1 ]] || refuse "--test needs --only with one step"
    # All runs make the same random choices, so that a new failure is caused by a change of the code, not
    # by chance. Only --full makes new ones, and --release does for the simulator.
    [[ $mode == full ]] || export QO_SEED=${QO_SEED:-1}
    [[ $mode != release && $mode != full ]] || export QO_NEW_SEEDS=1 # For tests/simulation/campaign.
    prepare_logs
}

use_ccache() {
    if command -v ccache >/dev/null; then
        export CMAKE_C_COMPILER_LAUNCHER=ccache
        # Lets the release build and other checkouts reuse objects. A debugger that reads such an object may
        # need `directory build/verified` to find the source. Objects with coverage are never shared.
        export CCACHE_BASEDIR=$PWD CCACHE_NOHASHDIR=1
    fi
}

# The gold linker links the hundreds of test programs in half the time. The programs of a release keep
# the default linker.
configure() { # preset, further options
    local linker=()
    if command -v ld.gold >/dev/null; then
        linker=(-DCMAKE_EXE_LINKER_FLAGS=-fuse-ld=gold)
        [[ $1 != release ]] || linker=(-DQO_TEST_LINKER_FLAGS=-fuse-ld=gold)
    fi
    cmake --preset "$1" "${linker[@]}" "${@:2}"
}

# Prints the target that builds each folder.
folder_targets() { # preset, pattern of the folders to omit
    ninja -C "build/$1" -t targets all | sed -n 's|/all: phony$|/all|p' | grep -vxE "($2)/all"
}

# Prints a pattern for the tests of a build that ctest's options select, and that match --test.
select_tests() { # preset, options of ctest
    ctest --test-dir "build/$1" -C thorough -N "${@:2}" | sed -n 's/^ *Test *#[0-9]*: //p' |
        grep -Ex -e "${pattern:-.*}" | grep -vEx -e "$long_units" | paste -sd '|'
}

# Runs tests of ctest.
run_tests() { # preset, number of parallel tests, options of ctest that select the tests
    # The time limit only ends a test that hangs. It must suffice for one that gets only idle processor time.
    local names most=$((16 << 20)) seconds=2400
    ! contains "$mode" thorough release full || seconds=10800
    names=$(select_tests "$1" "${@:3}")
    if [[ -z $names ]]; then
        echo "this step has no test ${pattern:+$pattern }in build/$1; it has:"
        pattern='' select_tests "$1" "${@:3}" | tr '|' ' ' | fold -sw 200
        return $no_tests
    fi
    # A background job would ignore Ctrl-C.
    env --default-signal=INT \
        ctest --test-dir "build/$1" -C thorough -j "$2" -R "^($names)\$" --output-junit "$logs/$current.xml" \
        --no-label-summary --test-output-size-passed $most --test-output-size-failed $most \
        --timeout "$seconds"
}

# Runs the tests of pytest that belong to the current step.
run_pytest() { # preset, number of parallel tests, further options of pytest
    local status workers=$2
    [[ $pattern != *::* ]] || workers=1
    QUORDER_BUILD=build/$1 tests/support/python -u -m pytest tests -v -n "$workers" --step "$current" \
        --match "$pattern" --junitxml "$logs/$current.pytest.xml" --cpu-file="$logs/$current.cpu" "${@:3}"
    status=$?
    ((status == 0)) || stop_abandoned_clusters
    return $status
}

# Like run_pytest, and then waits for run_tests in the background. With --test, only one needs to have tests.
also_pytest() {
    local other=$! first second
    run_pytest "$@"
    first=$?
    wait "$other"
    second=$?
    ((first + second == 0)) ||
        [[ -n $pattern && ($first$second == 0"$no_tests" || $first$second == "$no_tests"0) ]]
}

process_group() { # pid
    sed 's/.*) //' "/proc/$1/stat" 2>/dev/null | cut -d ' ' -f 3
}

# The nodes of a test outlive it after a time limit or Ctrl-C. Their directory's name ends with the test's
# pid. A test of this run may still be ending, and a test of another run must keep its nodes.
stop_abandoned_clusters() {
    local data group
    for data in run/test-*; do
        group=$(process_group "${data##*-}")
        if [[ -f $data/cluster && (-z $group || $group == "$(process_group $$)") ]]; then
            cluster/local stop --data "$data" >/dev/null
        fi
    done
}

# Runs one step, and prints the result of each of its tests.
step() { # name
    local current=$1 begin=$SECONDS status passed=0 failed=0 skipped=0
    local base=$logs/$1 repeat="$script --only $1"
    [[ $mode == default || $mode == quick ]] || repeat="$script --$mode --only $1"
    rm -rf "${logs:?}/$1" "$base".{xml,pytest.xml,report,cpu}
    echo "== $1"
    "step_$1" </dev/null 2>&1 | tee "$base.log" |
        sed -unE "/$progress/s/^ *(\[gw[0-9]+\] )?/$1: /p"
    status=${PIPESTATUS[0]}
    [[ ! -f $logs/ended ]] || return 1 # It was interrupted, so it has no result.
    if [[ -f $base.xml || -f $base.pytest.xml ]]; then
        read -r passed failed skipped < <(tests/support/results "$base" "$repeat") || failed=1
    fi
    if ((status != 0 && failed == 0)); then
        if ((status == 77)); then skipped=1; else failed=1; fi
        printf '\n-- %s: %s\n%s\nOutput: %s\nRepeat: %s\n' "$1" "$(verdict "$failed" "$skipped")" \
            "$(tail -n $report_lines "$base.log")" "$base.log" \
            "$repeat${pattern:+ --test ${pattern@Q}}" >>"$base.report"
    elif ((passed + failed + skipped == 0)); then
        passed=1
    fi
    echo "$passed $failed $skipped $((SECONDS - begin))" >"$base.result"
    echo "== $1: $(verdict "$failed" "$skipped") after $((SECONDS - begin)) s"
    ((failed == 0))
}

# Terminates the descendants of a process. Each is stopped first, so that it starts no further ones.
end_descendants() { # pid, pids to spare as one argument
    local child
    for child in $(pgrep -P "$1"); do
        if ! contains "$child" "$2" && kill -STOP "$child"; then
            end_descendants "$child" "$2"
            kill -TERM "$child"
            kill -CONT "$child"
        fi
    done 2>/dev/null
}

# Runs a step, and then records it for --resume, or ends the run.
run_step() { # name
    local failed=1 skipped
    is_resumed "$1" || rm -f ${passed_steps:+"$passed_steps/$1.result"}
    is_tree_unchanged
    step "$1"
    [[ ! -f $logs/$1.result ]] || read -r _ failed skipped _ <"$logs/$1.result"
    if ((failed == 0 && skipped == 0)); then
        ! is_tree_unchanged || [[ -n $pattern ]] || cp "$logs/$1.result" "$passed_steps"
    # With noclobber, only the first of two failed steps ends the other.
    elif ((failed > 0)) && contains "$1" "$decisive" && (set -C && echo "$1" >"$logs/ended") 2>/dev/null; then
        end_descendants $$ "$BASHPID $loggers"
    fi
}

idle_step() { # name
    trap 'exit 130' INT # A background job would ignore Ctrl-C.
    chrt --idle --pid 0 "$BASHPID"
    # A test with the marker `alone` waits for this lock (harness/forking.py).
    { flock --shared 0 && run_step "$1"; } <tests/pyproject.toml
}

verdict() { # failed, skipped
    if (($1 > 0)); then
        echo FAILED
    elif (($2 > 0)); then
        echo SKIPPED
    else
        echo ok
    fi
}

has_failed() { # step
    [[ ! -f $logs/$1.result || $(cut -d ' ' -f 2 "$logs/$1.result") != 0 ]]
}

skip_step() { # step
    rm -f "$logs/$1.report"
    echo "0 0 1 0" >"$logs/$1.result"
}

close_ended_run() { # steps
    local name
    stop_abandoned_clusters
    for name in "$@"; do
        [[ -s $logs/$name.result ]] || skip_step "$name"
    done
    closing_note="The failure of $(<"$logs/ended") has ended the run; --keep-going runs the other steps too."
}

# Runs the wanted steps and those that they need, and prints the summary. If a step fails that is not
# decisive, only the steps that need it are skipped. --resume omits passed steps, but updates the builds that
# the others need, because the user may have built other code in the meantime.
run_steps() { # all steps in their order as one argument, wanted steps
    local all name other wanted=("${@:2}") needed=() resumed=() chosen=() cancelled=() i
    local -A pids # Of the steps in the background.
    read -ra all <<<"$1"
    trap 'echo "$script: interrupted" >&2; stop_abandoned_clusters; exit 130' INT
    loggers=$(pgrep -d ' ' -P $$ 2>/dev/null) # A new host has no pgrep before the step `install`.
    for ((i = ${#all[@]} - 1; i >= 0; i--)); do
        contains "${all[i]}" "${wanted[@]}" || continue
        chosen=("${all[i]}" "${chosen[@]}")
        wanted+=("${needs[${all[i]}]:-}")
        if is_resumed "${all[i]}" && ! contains "${all[i]}" "${needed[@]}"; then
            resumed+=("${all[i]}")
            cp "$passed_steps/${all[i]}.result" "$logs"
        else
            needed+=("${needs[${all[i]}]:-}")
        fi
    done
    for name in "${chosen[@]}"; do
        if contains "$name" "${resumed[@]}"; then
            echo "== $name: passed earlier at this commit"
            continue
        fi
        for other in ${needs[$name]:-}; do
            [[ -z ${pids[$other]:-} ]] || wait "${pids[$other]}"
            if has_failed "$other" || contains "$other" "${cancelled[@]}"; then
                cancelled+=("$name")
                skip_step "$name"
                continue 2
            fi
        done
        [[ ! -f $logs/ended ]] || break
        use_ccache # On a new host, an earlier step installs it.
        if ((${#only[@]} == 0)) && contains "$name" "$background"; then
            idle_step "$name" &
            pids[$name]=$!
        else
            run_step "$name"
        fi
    done
    for name in "${!pids[@]}"; do
        wait "${pids[$name]}"
    done
    [[ ! -f $logs/ended ]] || close_ended_run "${chosen[@]}"
    summarize "${chosen[@]}"
}

print_slowest() {
    local slowest
    slowest=$(cat "$logs"/*.times 2>/dev/null | sort -rn | sed -n 1,10p)
    [[ -z $slowest ]] || printf '\nThe slowest tests:\n%s\n' "$slowest"
}

# Prints the failures, the table and the totals. Returns 1 if a test has failed or, in CI, was skipped.
summarize() { # steps
    local name passed failed skipped seconds all=(0 0 0) rows=() row='%-16s %-8s %6s %6s %7s %7s'
    for name in "$@"; do
        # A step without a result was ended by a signal.
        read -r passed failed skipped seconds < <(cat "$logs/$name.result" 2>/dev/null || echo 0 1 0 0)
        [[ ! -f $logs/$name.report ]] || cat "$logs/$name.report"
        # shellcheck disable=SC2059
        rows+=("$(printf "$row" "$name" "$(verdict "$failed" "$skipped")" "$passed" "$failed" "$skipped" \
            "$seconds")")
        all=($((all[0] + passed)) $((all[1] + failed)) $((all[2] + skipped)))
    done
    print_slowest
    echo
    # shellcheck disable=SC2059
    printf "$row\n" step result passed failed skipped seconds
    printf '%s\n' "${rows[@]}"
    echo "$script took $((SECONDS / 60)) min $((SECONDS % 60)) s."
    local status=$((all[1] > 0))
    if [[ ${CI:-} == true && ${all[2]} -gt 0 && $status -eq 0 ]]; then
        echo "CI must run every test, so a skipped test fails this run."
        status=1
    fi
    [[ -z $closing_note ]] || echo "$closing_note"
    echo "${all[0]} passed, ${all[1]} failed, ${all[2]} skipped"
    return $status
}
