import { codeOf, type RemedyOf } from '@mycelium/component'

/**
 * Returns the remedy for an error, if one is known.
 * @param vmDisk - the directory of the VM disk that was being opened
 */
export function remedyOfVms(error: Parameters<RemedyOf>[0], vmDisk?: string): string | undefined {
  switch (codeOf(error)) {
    case 'ERR_IMAGES_DAMAGED':
      return error.path?.endsWith('.json')
        ? 'remove this file, which removes all images'
        : 'remove the image with mycelium image remove NAME, and import it again'
    case 'ERR_ENDOPHYTE_DISK':
    case 'ERR_VOLUME_FORMAT':
      return vmDisk && `if another node runs the VM, move ${vmDisk} away, and it is copied again`
    default:
      return undefined
  }
}
