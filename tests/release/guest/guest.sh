# shellcheck shell=bash
# Builds and boots a virtual Debian 13, in which a test can run a container engine.

guest_limit_seconds=7200

# Installs Debian in DIRECTORY/root, unless an earlier run has left it there with the same packages.
install_guest() { # directory, packages
    local root=$1/root mirror
    cluster/packages docker
    [[ $(cat "$1/complete" 2>/dev/null) != "${*:2}" ]] || return 0
    # shellcheck disable=SC2016
    mirror=$(apt-get indextargets --format '$(SITE)' 'Label: Debian' | sed -n 1p)
    rm -rf "$root" "$1/complete"
    mkdir -p "$root"
    debootstrap --variant=minbase trixie "$root" "$mirror"
    install <(printf '#!/bin/sh\nexit 101\n') "$root/usr/sbin/policy-rc.d" # Starts no services.
    DEBIAN_FRONTEND=noninteractive INITRD=No chroot "$root" apt-get install -y --no-install-recommends \
        linux-image-cloud-amd64 "${@:2}"
    chroot "$root" apt-get clean
    echo nameserver 127.0.0.1 >"$root/etc/resolv.conf"
    echo "${*:2}" >"$1/complete"
}

# Boots a copy of DIRECTORY/root, and prints its console. Returns when process 1 of the guest ends.
boot_guest() { # directory, path of process 1 in the guest, options of QEMU
    local machine=(-accel 'tcg,tb-size=2048' -cpu Westmere) # Newer vector instructions emulate slowly.
    [[ ! -w /dev/kvm ]] || machine=(-accel kvm -cpu host -smp 2)
    # With fixed addresses, QEMU translates a program only at its first start.
    local speed='norandmaps mitigations=off init_on_alloc=0 tsc=reliable'
    rm -f "$1/disk"
    mke2fs -qt ext4 -d "$1/root" "$1/disk" 16G
    timeout --foreground "$guest_limit_seconds" qemu-system-x86_64 "${machine[@]}" "${@:3}" -no-reboot \
        -display none -serial stdio -kernel "$1"/root/boot/vmlinuz-* \
        -drive "file=$1/disk,format=raw,if=none,id=disk,cache=unsafe" -device nvme,drive=disk,serial=1 \
        -append "root=/dev/nvme0n1 rootwait rw console=ttyS0 quiet panic=-1 $speed init=$2" </dev/null
}
