/** Encodes and decodes the reports on VM files that a host puts into its service offer. */
import type { ServiceDetails } from '@mycelium/spores'

/** A text of an offer holds 512 characters, and an id has 16. */
const IDS_PER_TEXT = 30
/** A list of an offer holds 64 texts. */
const TEXTS_MAX = 64
const IDS_MAX = TEXTS_MAX * IDS_PER_TEXT

/** One host's report on the files of one VM. */
export interface FileReport {
  /** `lacking` means that its copy is missing, or is outdated while no node runs the VM. */
  readonly disk: 'good' | 'lacking' | 'unchecked'
  readonly lacksImage: boolean
  /** The percentage that it has copied to each standby that it is filling. */
  readonly copies?: Readonly<Record<string, number>> | undefined
}

/**
 * Encodes the reports for a service offer.
 * @param reports - the reports by VM id
 */
export function detailsOfReports(reports: ReadonlyMap<string, FileReport>): ServiceDetails {
  const list = (isListed: (report: FileReport) => boolean): readonly string[] => {
    const ids = [...reports].flatMap(([id, report]) => (isListed(report) ? id : []))
    const texts = Map.groupBy(ids.sort().slice(0, IDS_MAX), (_, index) =>
      Math.floor(index / IDS_PER_TEXT),
    )
    return [...texts.values()].map((some) => some.join(' '))
  }
  const copies = [...reports].flatMap(([id, report]) =>
    Object.entries(report.copies ?? {}).map(([node, percent]) => `${id} ${node} ${percent}`),
  )
  return {
    ...(copies.length > 0 && { copies: copies.slice(0, TEXTS_MAX) }),
    goodDisks: list(({ disk }) => disk === 'good'),
    lackingDisks: list(({ disk }) => disk === 'lacking'),
    lackingImages: list(({ lacksImage }) => lacksImage),
  }
}

/** Returns undefined for a node of an earlier version, which checks nothing. */
export function reportIn(details: ServiceDetails | undefined, id: string): FileReport | undefined {
  if (details?.['goodDisks'] === undefined) return undefined
  const lists = (name: string): boolean => details[name]?.some((ids) => ids.includes(id)) === true
  const copies = (details['copies'] ?? [])
    .map((text) => text.split(' '))
    .flatMap(([vm, node = '', percent]) => (vm === id ? [[node, Number(percent)] as const] : []))
  return {
    ...(copies.length > 0 && { copies: Object.fromEntries(copies) }),
    disk: lists('lackingDisks') ? 'lacking' : lists('goodDisks') ? 'good' : 'unchecked',
    lacksImage: lists('lackingImages'),
  }
}
