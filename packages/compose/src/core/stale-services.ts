/**
 * Which services are replaced. Compose 2.26 would replace also all that depend on one of them, and
 * so end their connections.
 */

export interface ExistingContainer {
  readonly service: string
  readonly createdMs: number
  /** Its definition or its image is not the wanted one. */
  readonly isOutdated: boolean
  /** Services with which it has to be replaced, as one whose network it shares. */
  readonly tiedTo: readonly string[]
}

/** Tells by the containers alone, so also after half a replacement. */
export function staleServices(containers: readonly ExistingContainer[]): string[] {
  const hasOutlived = ({ tiedTo, createdMs }: ExistingContainer): boolean =>
    tiedTo.some((name) =>
      containers.every((one) => one.service !== name || one.createdMs > createdMs),
    )
  const stale = new Set(
    containers.filter((one) => one.isOutdated || hasOutlived(one)).map(({ service }) => service),
  )
  for (const name of stale) {
    for (const { service, tiedTo } of containers) if (tiedTo.includes(name)) stale.add(service)
  }
  return [...stale]
}
