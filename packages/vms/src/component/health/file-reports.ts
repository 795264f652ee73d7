/** Encodes and decodes the reports on VM files that a host puts into its service offer. */
import type { ServiceDetails } from '@mycelium/spores'

/** A text of an offer holds 512 characters, and an id has 16. */
const IDS_PER_TEXT = 30
/** A list of an offer holds 64 texts. */
const IDS_MAX = 64 * IDS_PER_TEXT

/** One host's report on the files of one VM. */
export interface FileReport {
  /** `lacking` means that its copy is missing, or is outdated while no node runs the VM. */
  readonly disk: 'good' | 'lacking' | 'unchecked'
  readonly lacksImage: boolean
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
  return {
    goodDisks: list(({ disk }) => disk === 'good'),
    lackingDisks: list(({ disk }) => disk === 'lacking'),
    lackingImages: list(({ lacksImage }) => lacksImage),
  }
}

/** Returns undefined for a node of an earlier version, which checks nothing. */
export function reportIn(details: ServiceDetails | undefined, id: string): FileReport | undefined {
  if (details?.['goodDisks'] === undefined) return undefined
  const lists = (name: string): boolean => details[name]?.some((ids) => ids.includes(id)) === true
  return {
    disk: lists('lackingDisks') ? 'lacking' : lists('goodDisks') ? 'good' : 'unchecked',
    lacksImage: lists('lackingImages'),
  }
}
