/** Encodes and decodes the reports on VM files that a host puts into its service offer. */
import type { UnixMs } from '@mycelium/interface'
import type { ServiceDetails } from '@mycelium/spores'

/** A text of an offer holds 512 characters, and an id has 16. */
const IDS_PER_TEXT = 30
/** The same for ids that are followed by a time. */
const TIMES_PER_TEXT = 16
/** A list of an offer holds 64 texts. */
const TEXTS_MAX = 64

/** One host's report on the files of one VM. */
export interface FileReport {
  /** `lacking` means that its copy is missing, or is outdated while no node runs the VM. */
  readonly disk: 'good' | 'lacking' | 'unchecked'
  /** If its copy is outdated but could boot: when that was last written, in whole seconds. */
  readonly olderCopyAt?: UnixMs | undefined
  readonly lacksImage: boolean
  /** The percentage that it has copied to each standby that it is filling. */
  readonly copies?: Readonly<Record<string, number>> | undefined
}

/**
 * Encodes the reports for a service offer.
 * @param reports - the reports by VM id
 */
export function detailsOfReports(reports: ReadonlyMap<string, FileReport>): ServiceDetails {
  const list = (isListed: (report: FileReport) => boolean): readonly string[] =>
    textsOf(
      [...reports].flatMap(([id, report]) => (isListed(report) ? id : [])),
      IDS_PER_TEXT,
    )
  const older = [...reports].flatMap(([id, { olderCopyAt }]) =>
    olderCopyAt === undefined ? [] : `${id}:${Math.floor(olderCopyAt / 1_000)}`,
  )
  const copies = [...reports].flatMap(([id, report]) =>
    Object.entries(report.copies ?? {}).map(([node, percent]) => `${id} ${node} ${percent}`),
  )
  return {
    ...(copies.length > 0 && { copies: copies.slice(0, TEXTS_MAX) }),
    ...(older.length > 0 && { olderDisks: textsOf(older, TIMES_PER_TEXT) }),
    goodDisks: list(({ disk }) => disk === 'good'),
    lackingDisks: list(({ disk }) => disk === 'lacking'),
    lackingImages: list(({ lacksImage }) => lacksImage),
  }
}

function textsOf(words: readonly string[], wordsPerText: number): readonly string[] {
  const texts = Map.groupBy(words.toSorted(), (_, index) => Math.floor(index / wordsPerText))
  return [...texts.values()].slice(0, TEXTS_MAX).map((some) => some.join(' '))
}

/** Returns undefined for a node of an earlier version, which checks nothing. */
export function reportIn(details: ServiceDetails | undefined, id: string): FileReport | undefined {
  if (details?.['goodDisks'] === undefined) return undefined
  const lists = (name: string): boolean => details[name]?.some((ids) => ids.includes(id)) === true
  const copies = (details['copies'] ?? [])
    .map((text) => text.split(' '))
    .flatMap(([vm, node = '', percent]) => (vm === id ? [[node, Number(percent)] as const] : []))
  const [, seconds] =
    new RegExp(`${id}:(\\d{1,12})`).exec(details['olderDisks']?.join() ?? '') ?? []
  return {
    ...(seconds !== undefined && { olderCopyAt: Number(seconds) * 1_000 }),
    ...(copies.length > 0 && { copies: Object.fromEntries(copies) }),
    disk: lists('lackingDisks') ? 'lacking' : lists('goodDisks') ? 'good' : 'unchecked',
    lacksImage: lists('lackingImages'),
  }
}
