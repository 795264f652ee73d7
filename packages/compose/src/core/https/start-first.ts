/** Decides whether a service's new container can run beside its old one. */
import { tiesOf } from '../apply/guest-model.ts'
import type { ComposeModel, ComposeService } from '../model/project-source.ts'
import { valueAt } from '../model/outline.ts'

export function asksToStartFirst(service: ComposeService): boolean {
  return valueAt(service, 'deploy.update_config.order') === 'start-first'
}

/** Returns why the old container of a service must stop first, if it must. */
export function whyStopsFirst(
  { services }: ComposeModel,
  name: string,
  routed: readonly string[],
): string | undefined {
  const service = services[name] ?? {}
  if (!routed.includes(name)) return 'it needs a route of --https'
  if (service.ports?.length) return 'two containers cannot publish the same port'
  const key = ['container_name', 'network_mode', 'mac_address'].find((one) => service[one])
  if (key) return `two containers cannot share its ${key}`
  if (Object.values(service['networks'] ?? {}).some((one) => valueAt(one, 'ipv4_address')))
    return 'two containers cannot share a fixed address'
  const isTied =
    tiesOf(service).length > 0 || Object.values(services).some((one) => tiesOf(one).includes(name))
  return isTied ? 'it is replaced together with another service' : undefined
}
