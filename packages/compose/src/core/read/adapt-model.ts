/** Turns a model that was written for a Docker host or an app store into one for a guest. */
import type { ComposeModel } from '../project-source.ts'
import type { Dialect } from './dialects/dialect.ts'
import { adoptProxyNetworks, withLegacyNames } from './networks.ts'
import type { Outline, RemarksAt } from './outline.ts'
import { guessWebPorts, withClosedServices } from './reach.ts'
import { leaveOutSystemPaths } from './system-paths.ts'
import { tidyModel } from './tidy-model.ts'
import { closedServicesOf, publishWebPorts } from './web-ports.ts'

interface Adaptation {
  readonly dialect: Dialect
  readonly outline: Outline
  /** False if only `ports` and a store's metadata may publish a port. */
  readonly mayGuess: boolean
  readonly at: RemarksAt
}

/** Returns the model, and the published numbers that its `ports` did not have. */
export function adaptModel(
  read: ComposeModel,
  { dialect, outline, mayGuess, at }: Adaptation,
): { readonly model: ComposeModel; readonly added: readonly number[] } {
  const written = withClosedServices(read, outline)
  const ofStore = dialect.webPorts?.(written) ?? []
  // A service that the dialect removes must also leave `depends_on`.
  const adapted = tidyModel(dialect.adapt?.(written) ?? written)
  const model = withLegacyNames(adoptProxyNetworks(leaveOutSystemPaths(adapted, at), at))
  const webPorts = ofStore.length === 0 && mayGuess ? guessWebPorts(model, at) : ofStore
  const closed = closedServicesOf(outline)
  const wanted = webPorts.filter(({ service }) => !closed.has(service))
  return publishWebPorts(model, wanted, at)
}
