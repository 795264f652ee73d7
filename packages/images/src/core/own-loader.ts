/**
 * Describes images whose disk boots by its own loader.
 *
 * Such an image has the same parts as any other, so that it is stored, sent and backed up alike,
 * and its digest fixes its firmware. The firmware takes the place of the kernel. The place of the
 * initrd goes to the video BIOS, or to the initial variables of UEFI. The kernel's arguments name
 * the kind.
 */

export interface OwnLoader {
  readonly firmware: 'bios' | 'uefi'
  /** Whether the image's disk is a hard disk, or an ISO from which a system is installed. */
  readonly medium: 'disk' | 'cdrom'
}

/** Returns the `kernelArguments` of such an image. */
export function ownLoaderArguments({ firmware, medium }: OwnLoader): string {
  return `mycelium.firmware=${firmware} mycelium.medium=${medium}`
}

/** Returns how an image boots, or undefined if it has a kernel. */
export function ownLoaderOf(image: { readonly kernelArguments: string }): OwnLoader | undefined {
  const pattern = /^mycelium\.firmware=(bios|uefi) mycelium\.medium=(disk|cdrom)$/
  const [, firmware, medium] = pattern.exec(image.kernelArguments) ?? []
  return firmware === undefined ? undefined : ({ firmware, medium } as OwnLoader)
}
