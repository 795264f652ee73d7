#!/bin/busybox sh
# The first process of sealed-disk.ts. Its first boot seals a key in the TPM, under the measurements
# of the firmware and of Secure Boot, and formats a LUKS volume with it.
#
# Each round unlocks the volume, raises a counter in the TPM, prints it beside its copy on the
# volume, and only then raises that copy. A line is `secure 1 boot 2 round 1 tpm 8 disk 7`.
set -eu
/bin/busybox --install -s /bin
export PATH=/bin:/usr/sbin TPM2TOOLS_TCTI=device:/dev/tpmrm0 DM_DISABLE_UDEV=1
mount -t proc proc /proc
mount -t sysfs sysfs /sys
mount -t devtmpfs devtmpfs /dev
for module in efivarfs virtio_blk dm-mod dm-crypt xts; do insmod /modules/$module.ko; done
mount -t efivarfs efivarfs /sys/firmware/efi/efivars
secure=$((0x$(xxd -p /sys/firmware/efi/efivars/SecureBoot-*) & 1))
luks=/dev/vda2 volume=/dev/mapper/volume key=0x81000001 counter=0x1500001 pcrs=sha256:0,7
cd /run

unlock() { tpm2 unseal -c $key -p pcr:$pcrs | cryptsetup open --key-file - $luks volume; }
count() { echo $((0x$(tpm2 nvread -C o -s 8 $counter | xxd -p))); }
store() { echo "$boot $1" | dd of=$volume bs=4096 conv=sync,fsync status=none; }

if ! cryptsetup isLuks $luks; then
  head -c 32 /dev/urandom >secret
  # Without noda, a few power cuts would count as guesses, and lock the TPM.
  tpm2 createprimary -Q -G ecc -c parent \
    -a 'fixedtpm|fixedparent|sensitivedataorigin|userwithauth|restricted|decrypt|noda'
  tpm2 createpolicy -Q --policy-pcr -l $pcrs -L policy
  tpm2 create -Q -C parent -L policy -a 'fixedtpm|fixedparent|noda' -i secret -c sealed
  tpm2 evictcontrol -Q -c sealed $key
  tpm2 nvdefine -Q -C o -s 8 -a 'ownerread|ownerwrite|nt=counter' $counter
  tpm2 nvincrement -C o $counter
  cryptsetup luksFormat -q --type luks1 --pbkdf-force-iterations 1000 $luks secret
  rm secret
  unlock
  boot=0
  store "$(count)"
  cryptsetup close volume
fi

round=0
while :; do
  round=$((round + 1))
  unlock
  read -r boot stored <$volume
  if [ $round = 1 ]; then boot=$((boot + 1)) && store "$stored"; fi
  tpm2 nvincrement -C o $counter
  raised=$(count)
  echo "secure $secure boot $boot round $round tpm $raised disk $stored"
  store "$raised"
  sleep 1
  cryptsetup close volume
done
