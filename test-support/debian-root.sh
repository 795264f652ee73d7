#!/bin/sh
# usage: debian-root.sh FOLDER PACKAGE,... [SUITE [VARIANT [ARCHITECTURE]]]
#
# Installs Debian with these packages into FOLDER. The suite is bookworm by default, and the variant
# of mmdebstrap(1) is minbase. The packages come from the server that apt has for Debian, or else
# from mmdebstrap's own. Run it as root, in a mount namespace that ends with it. A foreign
# architecture needs the variant `extract`, which runs none of the packages' programs.
set -eu
suite=${3:-bookworm}
if ! command -v mmdebstrap >/dev/null; then
  install='apt-get install --yes --no-install-recommends -qq mmdebstrap debian-archive-keyring'
  echo "missing: mmdebstrap; as root: $install" >&2
  $install >/dev/null 2>&1 || { apt-get update -qq && $install >/dev/null; }
fi
# shellcheck disable=SC2016 # expanded by apt-get
mirror=${DEBIAN_MIRROR:-$(apt-get indextargets --format '$(RELEASE) $(REPO_URI)' 'Origin: Debian' |
  sed -n 's/^\(bookworm\|trixie\) //p' | head -n 1)}
# If a kernel is installed, its initrd gets only the modules that find a virtio disk.
# shellcheck disable=SC2016 # expanded by the hook's shell
small_initrd='cd "$1" && mkdir -p etc/initramfs-tools/conf.d usr/share/initramfs-tools/modules.d &&
  printf "%s\n" MODULES=list COMPRESS=gzip >etc/initramfs-tools/conf.d/small &&
  printf "%s\n" virtio_pci virtio_blk ext4 crc32c_generic >usr/share/initramfs-tools/modules.d/disk'
log=$(mmdebstrap --variant="${4:-minbase}" --include="$2" --dpkgopt=force-unsafe-io \
  ${5:+"--architectures=$5"} \
  --essential-hook="$small_initrd" "$suite" "$1" ${mirror:+"deb $mirror $suite main"} 2>&1) ||
  { echo "$log" | tail -n 5 >&2 && exit 1; }
