#!/bin/sh
# usage: build.sh ROOT FOLDER INIT
#
# Makes FOLDER/disk from the Debian packages that are unpacked in ROOT, with their own tools. Run it
# as root, in its own mount namespace.
#
# The layout in MiB: the EFI partition at 1, and the room for LUKS at 49.
set -eu
root=$1 tree=$2/tree
mkdir -p "$root/mnt" "$root/dev" "$tree"
mount --bind "$2" "$root/mnt"
mount --bind /dev "$root/dev"
inside() { chroot "$root" "$@"; }

cd "$tree"
mkdir -p usr/bin usr/lib usr/lib64 dev proc sys run/cryptsetup modules
for folder in bin lib lib64; do ln -s usr/$folder $folder; done
libraries=/usr/lib/x86_64-linux-gnu
# The last two are loaded at run time.
for file in /usr/bin/busybox /usr/bin/tpm2 /usr/sbin/cryptsetup \
  $libraries/libtss2-tcti-device.so.0 $libraries/libgcc_s.so.1; do
  needed=$(inside /usr/lib64/ld-linux-x86-64.so.2 --list $file | grep -o '/[^ ]*')
  for one in $file $needed; do install -D "$root$one" ".$one"; done
done
for module in efivarfs virtio_blk dm-mod dm-crypt xts; do
  xz -d <"$(find "$root/usr/lib/modules" -name $module.ko.xz)" >modules/$module.ko
done
install "$3" init
inside busybox sh -c 'cd /mnt/tree && busybox find . | busybox cpio -o -H newc' | gzip >"$2/initrd"

cat >"$2/grub.cfg" <<END
linux /vmlinuz console=ttyS0 quiet mitigations=off cryptomgr.notests init_on_alloc=0 no_timer_check
initrd /initrd
boot
END
truncate -s 56M "$2/disk"
inside sgdisk -n 1:1M:+48M -t 1:ef00 -n 2:49M:+6M -t 2:8309 /mnt/disk
fat=/mnt/disk@@1M
inside mformat -i $fat -T 98304 ::
inside mmd -i $fat ::EFI ::EFI/BOOT ::EFI/debian
inside mcopy -i $fat /usr/lib/shim/shimx64.efi.signed ::EFI/BOOT/BOOTX64.EFI
inside mcopy -i $fat /usr/lib/grub/x86_64-efi-signed/grubx64.efi.signed ::EFI/BOOT/grubx64.efi
inside mcopy -i $fat /mnt/grub.cfg ::EFI/debian
inside mcopy -i $fat "/boot/$(basename "$root"/boot/vmlinuz-*)" ::vmlinuz
inside mcopy -i $fat /mnt/initrd ::initrd
cd /
rm -r "$tree" "$2/initrd"
