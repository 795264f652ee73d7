/** Passes hooks from components to the node, and services from the node to components. */
import type { Component } from '../contract/component.ts'
import { implement, type Implementation, type ServiceKey } from '../contract/service-key.ts'
import { deprecatedHookOf, wasInEveryContext } from '../keys/deprecated.ts'
import {
  CONFIGURATION_SERVICE,
  DECLARED_SECRETS_SERVICE,
  FORMER_KEY_SERVICE,
  HALT_SERVICE,
  LOADER_SERVICE,
  PROGRAM_SERVICE,
  RELEASES_SERVICE,
  REMOTE_COMMANDS_SERVICE,
  STALLS_SERVICE,
  type WithConfiguration,
  type WithDeclaredSecrets,
  type WithFormerKey,
  type WithHalt,
  type WithLoader,
  type WithProgram,
  type WithReleases,
  type WithRemoteCommands,
  type WithStalls,
} from '../keys/node-services.ts'

/** Returns a hook of a declaration or of a running component. */
export function hookOf<Hook extends object>(
  holder: Pick<Component, 'hooks'> | undefined,
  key: ServiceKey<Hook>,
): Hook | undefined {
  if (holder === undefined) return undefined
  // A component that is older than `hooks` may use that name for something else.
  const hooks: readonly Implementation[] = Array.isArray(holder.hooks) ? holder.hooks : []
  const hook = hooks.find((one) => one?.name === key.name)?.service
  // SAFETY: `implement` has checked the type by the key.
  return (hook ?? deprecatedHookOf(holder, key)) as Hook | undefined
}

/** All that the node gives only to the components that need it. */
export type NodeServices = WithConfiguration &
  WithReleases &
  WithLoader &
  WithFormerKey &
  WithHalt &
  WithRemoteCommands &
  WithDeclaredSecrets &
  WithStalls

/** Returns the part of the node's services that a component gets. */
export function servicesFor(
  { needs = [] }: Component,
  all: NodeServices,
  { isBuiltIn }: { readonly isBuiltIn: boolean },
): object {
  const { configuration, releases, loader, keepFormerKey, halt } = all
  const { serveCommands, callAs, declaredSecrets, recordStall, followStalls } = all
  const given = [
    implement(CONFIGURATION_SERVICE, { configuration }),
    implement(RELEASES_SERVICE, { releases }),
    implement(LOADER_SERVICE, { loader }),
    implement(FORMER_KEY_SERVICE, { keepFormerKey }),
    implement(HALT_SERVICE, { halt }),
    implement(PROGRAM_SERVICE, { program: programOf(all) }),
    implement(REMOTE_COMMANDS_SERVICE, { serveCommands, callAs }),
    implement(DECLARED_SECRETS_SERVICE, { declaredSecrets }),
    implement(STALLS_SERVICE, { recordStall, followStalls }),
  ].filter((one) => needs.includes(one.name) || (!isBuiltIn && wasInEveryContext(one)))
  return Object.assign({}, ...given.map(({ service }) => service)) as object
}

/** Returns the read-only view of a daemon's releases and configuration. A test may have neither. */
export function programOf({
  releases,
  configuration,
}: Partial<WithReleases & WithConfiguration>): WithProgram['program'] {
  return {
    isTrial: configuration?.isTrial ?? false,
    get isInTry() {
      return releases?.isInTry ?? false
    },
    trusted: async () => (await releases?.trusted()) ?? { keys: [], needed: 1 },
    lastingFormats: () => releases?.lastingFormats?.() ?? {},
  }
}
