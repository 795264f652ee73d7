import type { ProjectPort, ProjectSource } from './project-source.ts'

const LOOPBACK = '127.0.0.1'

/** True if a port is published on the LAN, and not only on loopback. */
export function isForLan({ address }: ProjectPort): boolean {
  return address?.startsWith('127.') !== true
}

/**
 * Formats ports as the `lan` commands accept and list them, merging adjacent ports into ranges.
 *
 * @param hasRange - if the LAN has no address range, all ports go on the gateways' loopback
 */
export function lanPortsOf(ports: readonly ProjectPort[], hasRange: boolean): string[] {
  return inRanges(
    ports.map((one) => ({
      ...one,
      address: hasRange || !isForLan(one) ? one.address : LOOPBACK,
      target: one.port,
    })),
  )
}

/** Formats the numbers that clients use, merging adjacent ones into ranges. */
export function publishedPortsOf(ports: readonly ProjectPort[]): string[] {
  return lanPortsOf(ports, true).map((text) => text.replace(/:[\d-]+\//, '/'))
}

/** Formats ports as a Compose file or `run -p` gives them, with the port in the container. */
export function typedPortsOf({ ports, model }: Pick<ProjectSource, 'ports' | 'model'>): string[] {
  return inRanges(ports.map((one) => ({ ...one, target: targetOf(model, one) })))
}

/** Returns the port in the container to which a published port leads. */
export function targetOf(model: ProjectSource['model'], one: ProjectPort): number {
  const found = model.services[one.service]?.ports?.find(
    ({ published, protocol }) => published === `${one.port}` && protocol === one.protocol,
  )
  return found?.target ?? one.port
}

interface Mapping extends Pick<ProjectPort, 'port' | 'protocol'> {
  readonly address?: string | undefined
  readonly target: number
}

function inRanges(mappings: readonly Mapping[]): string[] {
  const rows: (Mapping & { count: number })[] = []
  for (const one of mappings.toSorted((a, b) => a.port - b.port)) {
    const { port, target, address, protocol } = one
    const row = rows.findLast((row) => row.address === address && row.protocol === protocol)
    if (row && port <= row.port + row.count && target - port === row.target - row.port)
      row.count = port - row.port + 1
    else rows.push({ ...one, count: 1 })
  }
  return rows.map(({ address, port, target, protocol, count }) => {
    const range = (first: number): string =>
      count === 1 ? `${first}` : `${first}-${first + count - 1}`
    const before = address === undefined ? '' : `${address}:`
    return `${before}${range(port)}:${range(target)}/${protocol}`
  })
}

/**
 * Warns of the ports that a deploy opens to the LAN although the file does not list them.
 * @param published - the project's ports until now, as {@link lanPortsOf} formats them
 */
export function newlyOpened(ports: readonly ProjectPort[], published: readonly string[]): string[] {
  const ranges = published.flatMap((text) => {
    const [, first, last = first] = /:(\d+)(?:-(\d+))?\/tcp$/.exec(text) ?? []
    return first && !text.startsWith('127.') ? { first: Number(first), last: Number(last) } : []
  })
  return ports
    .filter(({ isInferred }) => isInferred)
    .filter(({ port }) => !ranges.some(({ first, last }) => port >= first && port <= last))
    .map(
      ({ service, port }) =>
        `this deploy opens port ${port} of ${service} to the LAN, which was closed until now. ` +
        `To keep it closed, give ${service} the line ports: []`,
    )
}
