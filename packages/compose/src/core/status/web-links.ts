/** Decides which ports are asked whether they speak HTTP, and makes links of them. See ADR 187. */
import { targetOf } from '../model/lan-ports.ts'
import type { ProjectSource } from '../model/project-source.ts'
import { isDatabasePort } from '../model/web-ports.ts'

/** A service with more published ports has a range for data or media. */
const SERVICE_PORTS_MAX = 8
/** How many requests a port gets that accepts them and never responds. */
const TIMEOUTS_MAX = 3
/** MQTT over TLS, and the raw port of printers, which would print the request. */
const OTHER_PORTS = [8_883, 9_100]

/** A published TCP port that may speak HTTP. */
export interface Candidate {
  readonly service: string
  readonly port: number
  /** The port in the container. */
  readonly target: number
  /** It is absent until the port has been asked. */
  readonly isHttp?: boolean | undefined
  readonly timeoutCount?: number | undefined
}

/** Returns the candidates of a deploy. One that is published as before keeps what is known. */
export function candidatesOf(
  source: Pick<ProjectSource, 'ports' | 'model'>,
  known: readonly Candidate[] = [],
): Candidate[] {
  const ports = source.ports.filter(({ protocol, address }) => protocol === 'tcp' && !address)
  const byService = Map.groupBy(ports, ({ service }) => service)
  return [...byService.values()]
    .filter(({ length }) => length <= SERVICE_PORTS_MAX)
    .flat()
    .map((one) => ({ service: one.service, port: one.port, target: targetOf(source.model, one) }))
    .filter(({ port, target }) => mayBeHttp(target) && !isDatabasePort(port))
    .map((one) => known.find((old) => isSame(old, one)) ?? one)
}

export function isSame(one: Candidate, other: Candidate): boolean {
  return one.service === other.service && one.port === other.port && one.target === other.target
}

/** The ports below 1024 belong to other protocols, except those that are used beside port 80. */
function mayBeHttp(target: number): boolean {
  if (target < 1_024) return target >= 80 && target < 88
  return !isDatabasePort(target) && !OTHER_PORTS.includes(target)
}

/** @param isHttp - undefined if the request has timed out */
export function withAnswer(
  { timeoutCount = 0, ...candidate }: Candidate,
  isHttp: boolean | undefined,
): Candidate {
  return isHttp === undefined && timeoutCount + 1 < TIMEOUTS_MAX
    ? { ...candidate, timeoutCount: timeoutCount + 1 }
    : { ...candidate, isHttp: isHttp === true }
}

/** Returns the candidates that a URL shows without a protocol, alone or in a range. */
export function candidatesIn(url: string, candidates: readonly Candidate[]): Candidate[] {
  const [, first, last = first] = /^tcp:\/\/[^:]+:(\d+)(?:-(\d+))?$/.exec(url) ?? []
  return candidates.filter(({ port }) => port >= Number(first) && port <= Number(last))
}

/** Replaces the URL of a port that speaks HTTP by a link. A range stays, after its links. */
export function withLinks(urls: readonly string[], known: readonly Candidate[] = []): string[] {
  const speaking = known.filter(({ isHttp }) => isHttp)
  return urls.flatMap((url) => {
    const links = candidatesIn(url, speaking).map(({ port }) =>
      url.replace(/^tcp(.*:).*$/, (_, host: string) => `http${host}${port}`),
    )
    return links.length > 0 && /:\d+$/.test(url) ? links : [...links, url]
  })
}
