#!/bin/sh
# usage: debian-disk.sh ROOT FOLDER
#
# Makes FOLDER/disk from the Debian in ROOT, with that system's own tools. It needs a loop device,
# but neither device-mapper nor FAT in the kernel. Run it as root, in its own mount namespace.
#
# The layout in MiB: GRUB for BIOS at 1, the EFI partition at 2, LVM at 18, the root volume at 19.
set -eu
root=$1 disk=$2/disk
tools=$2/tools
mkdir "$tools"
mount --bind "$root" "$tools"
mount --bind "$2" "$tools/mnt"
mount --bind /dev "$tools/dev"
mount -t proc proc "$tools/proc"
mount -t sysfs -o ro sysfs "$tools/sys"
mount -t tmpfs tmpfs "$tools/run"
inside() { chroot "$tools" "$@"; }

cd "$root"
echo '/dev/mapper/stock-root / ext4 defaults 0 1' >etc/fstab
echo 'datasource_list: [ NoCloud ]' >etc/cloud/cloud.cfg.d/90_dpkg.cfg
echo localhost >etc/hostname
: >etc/machine-id
ln -sf ../run/systemd/resolve/stub-resolv.conf etc/resolv.conf
rm -f etc/ssh/ssh_host_* etc/apt/sources.list
inside systemctl --quiet enable systemd-networkd
# Documentation and the drivers of physical devices would double the size.
rm -rf usr/share/doc usr/share/man usr/share/locale/*/ usr/lib/modules/*/kernel/sound
for drivers in gpu/drm/amd gpu/drm/i915 gpu/drm/nouveau gpu/drm/radeon infiniband media net/wireless; do
  rm -rf usr/lib/modules/*/kernel/drivers/$drivers
done
printf '%s\n' ahci sd_mod >etc/initramfs-tools/modules
echo FSTYPE=ext4 >etc/initramfs-tools/conf.d/fsck
inside update-initramfs -u
mkdir -p boot/grub
# Every boot checks the whole file system, and logs each repair. The arguments after those save CPU
# time under emulation, and allow for a busy machine.
cat >boot/grub/grub.cfg <<END
linux /vmlinuz root=/dev/mapper/stock-root ro console=ttyS0 quiet systemd.show_status=1 \
  fsck.mode=force fsck.repair=yes \
  mitigations=off norandmaps cryptomgr.notests init_on_alloc=0 systemd.condition_needs_update=0 \
  systemd.default_timeout_start_sec=900
initrd /initrd.img
boot
END

truncate -s 1024M "$disk"
inside sgdisk -n 1:1M:+1M -t 1:ef02 -n 2:2M:+16M -t 2:ef00 -n 3:18M:+1004M -t 3:8e00 /mnt/disk
loop=$(losetup --find --show --offset 18MiB --sizelimit 1004MiB "$disk")
# The device is detached when this shell ends, and closes it.
exec 3<"$loop"
losetup --detach "$loop"
export LVM_SUPPRESS_FD_WARNINGS=1
lvm() { inside lvm "$@" --devices "$loop" --driverloaded n --config 'backup{backup=0 archive=0}'; }
lvm vgcreate stock "$loop"
lvm lvcreate --activate n --zero n --size 1000M --name root stock
mkfs.ext4 -q -F -d "$root" -E offset=$((19 << 20)),nodiscard "$disk" 1000M

grub() { inside grub-mkimage -p '(lvm/stock-root)/boot/grub' "$@" part_gpt lvm ext2 normal linux; }
grub -O x86_64-efi -o /mnt/BOOTX64.EFI efi_gop
inside mformat -i /mnt/disk@@2M -T 32768 ::
inside mmd -i /mnt/disk@@2M ::EFI ::EFI/BOOT
inside mcopy -i /mnt/disk@@2M /mnt/BOOTX64.EFI ::EFI/BOOT

# grub-install needs the volume to be active. Like it, this gives each stage the sector of the next.
grub -O i386-pc -o /mnt/core.img biosdisk
write_at() { dd of="$disk" seek="$1" oflag=seek_bytes conv=notrunc status=none; }
head -c 440 usr/lib/grub/i386-pc/boot.img | write_at 0
printf '\000\010' | write_at 92
write_at $((1 << 20)) <"$2/core.img"
printf '\001\010' | write_at $(((1 << 20) + 500))
