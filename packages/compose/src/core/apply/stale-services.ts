/**
 * A container, for deciding which services to replace. Compose 2.26 would also replace all their
 * dependents, and so break those services' connections.
 */

export interface ExistingContainer {
  readonly service: string
  readonly createdMs: number
  /** True if its definition or image differs from the desired one. */
  readonly isOutdated: boolean
  /** The services with which it must be replaced, such as one whose network it shares. */
  readonly tiedTo: readonly string[]
}

/**
 * Returns the services to replace. It uses only container state, so it works after an interruption.
 */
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
