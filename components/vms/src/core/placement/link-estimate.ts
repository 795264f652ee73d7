/** Says what the link between its hosts means for a guest whose memory is replicated. */
import { rateText } from '../health/delay-texts.ts'

/** The speed at which the active host can send to each standby, and how that is known. */
export interface HostLink {
  readonly bytesPerSecond: number
  readonly source: 'measured' | 'ports' | 'assumed'
}

interface LinkedGuest {
  readonly link?: HostLink | undefined
  readonly hosts: readonly string[]
  readonly memoryMebibytes: number
}

/** The bytes on the link for each byte that a client uploads or downloads. */
const UPLOAD_COST = 1.4
const DOWNLOAD_COST = 1.6

const SOURCES = {
  measured: 'measured by a guest under load, or by bench net',
  ports: "not measured, but the speed of the hosts' network ports",
  assumed: 'not measured, but assumed for 1 Gbit/s',
} as const

/** Returns the lines of a plan. Commands in them are written as `mycelium COMMAND`. */
export function linkLines({ link, hosts, memoryMebibytes }: LinkedGuest): string[] {
  if (link === undefined) return []
  const { bytesPerSecond: rate, source } = link
  const [active, standby] = hosts
  const seconds = (bytes: number): string => `${Math.ceil(bytes / rate)} s`
  return [
    `the link to a standby carries ${rateText(rate)}: ${SOURCES[source]}`,
    `that allows about ${rateText(rate / UPLOAD_COST)} of uploads or writes, ` +
      `or ${rateText(rate / DOWNLOAD_COST)} of downloads`,
    `a standby's first copy takes up to ${seconds(memoryMebibytes * 2 ** 20)}, ` +
      `and ${seconds(1e9)} more for each GB on the disk`,
    ...(source === 'measured'
      ? []
      : [`to measure the link, run on ${active}: mycelium bench net ${standby}`]),
  ]
}
