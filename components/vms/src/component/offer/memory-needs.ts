/** The details of a host's offer that say what its guests need, and whether it is short. */
import type { ServiceDetails } from '@mycelium/spores'
import { DETAIL_CHARS_MAX } from '../../constants.ts'

/** A VM's name has at most 63 characters, so this many needs fit into one text. */
const NEEDS_PER_TEXT = Math.floor(DETAIL_CHARS_MAX / 72)
/** The directory drops an offer with a longer list. */
const WAITING_MAX = 64

/**
 * @param needs - the MiB of each guest with a ceiling, by its name
 * @param waiting - the guests that wait for the memory to boot
 */
export function memoryDetails(
  needs: ReadonlyMap<string, number>,
  isShort: boolean,
  waiting: readonly string[] = [],
): ServiceDetails {
  const words = [...needs].map(([name, mebibytes]) => `${name}=${mebibytes}`)
  const texts = Array.from({ length: Math.ceil(words.length / NEEDS_PER_TEXT) }, (_, index) =>
    words.slice(index * NEEDS_PER_TEXT, (index + 1) * NEEDS_PER_TEXT).join(' '),
  )
  return {
    ...(texts.length > 0 && { needs: texts }),
    ...(isShort && { isShort: [] }),
    ...(waiting.length > 0 && { waiting: waiting.slice(0, WAITING_MAX) }),
  }
}

/** Returns the MiB that a VM needs by a host's offer, if that names it. */
export function needIn(details: ServiceDetails | undefined, name: string): number | undefined {
  const text = details?.['needs']?.find((one) => ` ${one}`.includes(` ${name}=`))
  return Number.parseInt(` ${text}`.split(` ${name}=`)[1] ?? '', 10) || undefined
}

export function isShortIn(details: ServiceDetails | undefined): boolean {
  return details?.['isShort'] !== undefined
}

export function isAwaitedIn(details: ServiceDetails | undefined, name: string): boolean {
  return details?.['waiting']?.includes(name) === true
}
