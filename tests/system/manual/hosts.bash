# Simulates the hosts of docs/operate/first-cluster.md, with the Debian package installed.
# Each host is a folder below ../hosts. All programs run as the test's user.
# shellcheck shell=bash

export HOSTS=${PWD%/*}/hosts UNITS=$PWD/cluster
# A directory replaces the S3 bucket.
export RCLONE_CONFIG_BUCKET_TYPE=alias RCLONE_CONFIG_BUCKET_REMOTE=${PWD%/*}/bucket

# Moves the paths in standard input into the folder of the host.
relocate() {
    sed -E "s#/(etc|var/lib)/quorder#$HOST&#g"
}

select_host() {
    export HOST=$HOSTS/${1#root@}
    [[ -d $HOST ]] && return
    mkdir -p "$HOST"/{etc/quorder,var/lib/quorder{,-backup},users}
    touch "$HOST/users/quorder"
    relocate <"$UNITS/quorderd.yaml" >"$HOST/etc/quorder/quorderd.yaml"
}

# scp -q FILE ... root@HOST:
scp() (
    destination=${*: -1}
    select_host "${destination%:}"
    cp "${@:2:$#-2}" "$HOST"
)

# ssh root@HOST COMMAND ...
ssh() (
    set +o noclobber # A remote shell does not inherit the reader's options.
    select_host "$1"
    cd "$HOST" && relocate | "${@:2}"
)

# The file users/NAME lists the files that this user owns.
useradd() {
    touch "$HOST/users/${*: -1}"
}

install() {
    if [[ $1 == -o ]]; then
        [[ -e $HOST/users/$2 ]] || { echo "install: invalid user '$2'" >&2; return 1; }
        echo "${*: -1}" >>"$HOST/users/$2"
        shift 2
    fi
    command install "$@"
}

# runuser -u USER -- COMMAND ...
runuser() {
    "${@:4}"
}

# Fails unless the user $1 could read each file that the settings $2 name.
check_readable() {
    local file
    while read -r file; do
        [[ $(stat -c %a "$file") == 644 ]] || grep -qsxF "$file" "$HOST/users/$1" ||
            { echo "$1 cannot read $file" >&2; return 1; }
    done < <(grep -v '^#' "$2" | grep -o "$HOST/etc/[^ ]*")
}

# Runs ExecStart of a shipped unit, with only the variables of its EnvironmentFile.
start_unit() {
    relocate <"$UNITS/$1.service" | "$UNITS/../tests/harness/units.py" >>"$HOST/$1.log" 2>&1 &
    echo $! >"$HOST/$1.pid"
}

# The node inherits a lock, which shows when it has ended.
start_node() {
    { flock 9 && start_unit quorderd; } 9>"$HOST/running"
}

systemctl() {
    case "$*" in
        "enable --now quorderd" | "start quorderd")
            check_readable quorder "$HOST/etc/quorder/quorderd.yaml" && start_node ;;
        "enable --now quorder-gate")
            check_readable quorder-gate "$HOST/etc/quorder/gate" && start_unit quorder-gate ;;
        "enable --now quorder-backup-follow")
            check_readable quorder "$HOST/etc/quorder/backup-follow" && start_unit quorder-backup-follow ;;
        "enable --now quorder-backup-drill.timer") test -e "$UNITS/quorder-backup-drill.timer" ;;
        "stop quorderd") kill "$(<"$HOST/quorderd.pid")" && flock "$HOST/running" true ;;
        *) echo "systemctl $*: not supported by this test" >&2; return 1 ;;
    esac
}

export -f relocate useradd install runuser check_readable start_unit start_node systemctl
