/** Turns a model that was written for a Docker host or an app store into one for a guest. */
import { HTTPS_PORT, type HttpsSite } from '../model/site.ts'
import type { ComposeModel } from '../model/project-source.ts'
import type { Dialect } from './dialects/dialect.ts'
import { moveToLanCard } from './lan-networks.ts'
import { adoptProxyNetworks, withLegacyNames } from '../model/networks.ts'
import type { Outline, RemarksAt } from '../model/outline.ts'
import { guessWebPorts, withClosedServices } from './reach.ts'
import { leaveOutSystemPaths } from './system-paths.ts'
import { tidyModel } from './tidy-model.ts'
import { closedServicesOf, publishWebPorts, type WebPort } from '../model/web-ports.ts'

interface Adaptation {
  readonly dialect: Dialect
  readonly outline: Outline
  /** False if only `ports` and a store's metadata may publish a port. */
  readonly mayGuess: boolean
  /** What is served by HTTPS needs no published port. */
  readonly site?: HttpsSite | undefined
  readonly at: RemarksAt
}

/** Returns the model without what only its store or its Docker host had. */
export function adaptServices(
  read: ComposeModel,
  { dialect, outline, at }: Omit<Adaptation, 'mayGuess'>,
): ComposeModel {
  const written = withClosedServices(read, outline)
  // A service that the dialect removes must also leave `depends_on`.
  const adapted = tidyModel(dialect.adapt?.(written) ?? written)
  const inGuest = moveToLanCard(leaveOutSystemPaths(adapted, at), at)
  return withLegacyNames(adoptProxyNetworks(inGuest, at))
}

/** Returns the model, and the published numbers that its `ports` did not have. */
export function adaptModel(
  read: ComposeModel,
  adaptation: Adaptation,
): { readonly model: ComposeModel; readonly added: readonly number[] } {
  const { dialect, outline, mayGuess, site, at } = adaptation
  const model = adaptServices(read, adaptation)
  const ofStore = dialect.webPorts?.(withClosedServices(read, outline)) ?? []
  const routes = site?.choice.keepsPorts ? undefined : site?.routes
  const webPorts = ofStore.length === 0 && mayGuess && !routes ? guessWebPorts(model, at) : ofStore
  const isServed = ({ service, target, published = target }: WebPort): boolean =>
    (site !== undefined && published === HTTPS_PORT) ||
    (routes ?? []).some((route) => route.service === service && route.port === target)
  const closed = closedServicesOf(outline)
  const wanted = webPorts.filter((port) => !closed.has(port.service) && !isServed(port))
  return publishWebPorts(model, wanted, at)
}
