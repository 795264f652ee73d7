/**
 * The members that the contract had in 0.2.0 for single features, and the adapters that keep them
 * working. Built-in components use none of them.
 */
import type { AbortOptions } from '@mycelium/interface'
import type { CommandSpecs } from '../commands/command-spec.ts'
import type { CallAs, ServeCommands } from '../commands/remote-caller.ts'
import type { Component } from '../contract/component.ts'
import type { ServiceKey } from '../contract/service-key.ts'
import type { SettingsShape } from '../contract/settings.ts'
import type { Sites } from '../core/sites.ts'
import type { Paths } from '../machine/paths.ts'
import type { SharedSecret } from '../records/secret.ts'
import type { CommandTracer } from '../services/command-tracer.ts'
import type { ComponentLoader, Supplier } from '../services/component-loader.ts'
import type { Configuration } from '../services/configuration.ts'
import type { Maintenance } from '../services/departure.ts'
import type { Releases } from '../services/releases.ts'
import type { Judge } from '../services/trust.ts'
import type { Discovery, Management, Naming, Promotions } from './hooks.ts'

declare module '../contract/component.ts' {
  interface Component<
    Shape extends SettingsShape = SettingsShape,
    Specs extends CommandSpecs = CommandSpecs,
    Needs extends object = object,
  > {
    /** @deprecated List `JUDGE_HOOK` in `startsFor`. */
    readonly isJudge?: boolean
    /** @deprecated List `SUPPLIER_HOOK` in `startsFor`. */
    readonly isSupplier?: boolean
    /** @deprecated Implement `STANDALONE_HOOK`. */
    loadStandalone?(paths: Paths): Promise<Standalone | undefined>
    /** @deprecated Implement `HEADLINE_HOOK`. */
    headline?(
      init: { readonly paths: Paths } & AbortOptions,
    ): Promise<ReturnType<StatusPart['lines']>>
  }
}

declare module '../contract/running-component.ts' {
  interface RunningComponent<Specs extends CommandSpecs = CommandSpecs> {
    /** @deprecated Implement `MANAGEMENT_HOOK`. */
    readonly management?: Management
    /** @deprecated Implement `NAMING_HOOK`. */
    readonly naming?: Naming
    /** @deprecated Implement `SITES_HOOK`. */
    readonly sites?: () => Sites
    /** @deprecated Implement `DISCOVERY_HOOK`. */
    readonly discovery?: Discovery
    /** @deprecated Implement `JUDGE_HOOK`. */
    readonly judge?: Judge
    /** @deprecated Implement `SUPPLIER_HOOK`. */
    readonly supplier?: Supplier
    /** @deprecated Implement `PROMOTIONS_HOOK`. */
    readonly promotions?: Promotions
    /** @deprecated Implement `MAINTENANCE_HOOK`. */
    readonly maintenance?: Maintenance
    /** @deprecated Implement `TRACER_HOOK`. */
    readonly tracer?: CommandTracer
  }
}

declare module '../contract/node-context.ts' {
  interface NodeContext {
    /** @deprecated It belongs to the component that needs `CONFIGURATION_SERVICE`. */
    readonly configuration?: Configuration
    /** @deprecated It belongs to the component that needs `RELEASES_SERVICE`. */
    readonly releases?: Releases
    /** @deprecated It belongs to the component that needs `LOADER_SERVICE`. */
    readonly loader?: ComponentLoader
    /** @deprecated It belongs to the component that needs `FORMER_KEY_SERVICE`. */
    readonly keepFormerKey?: () => Promise<void>
    /** @deprecated List `REMOTE_COMMANDS_SERVICE` in `needs`. */
    readonly serveCommands?: ServeCommands
    /** @deprecated List `REMOTE_COMMANDS_SERVICE` in `needs`. */
    readonly callAs?: CallAs
    /** @deprecated List `DECLARED_SECRETS_SERVICE` in `needs`. */
    readonly declaredSecrets?: (
      hasRecords?: (prefix: string) => boolean,
    ) => Promise<readonly SharedSecret[]>
  }
}

/** The hooks that were members of the same name. */
const FORMER_MEMBERS: ReadonlySet<string> = new Set([
  ...['loadStandalone', 'headline', 'management', 'naming', 'sites', 'discovery', 'judge'],
  ...['supplier', 'promotions', 'maintenance', 'tracer'],
])
/** The services that every context had. */
const FORMER_SERVICE = /^node:(?:configuration|releases|loader|former-key|commands|secrets)$/

/** Returns the hook that a declaration or a running component has as a member. */
export function deprecatedHookOf(holder: object, { name }: ServiceKey): unknown {
  const member: unknown = FORMER_MEMBERS.has(name) ? Reflect.get(holder, name) : undefined
  return typeof member === 'function' ? member.bind(holder) : member
}

/** Returns true if a declaration says by a flag what `startsFor` says by this key. */
export function hasDeprecatedFlag({ isJudge, isSupplier }: Component, key: ServiceKey): boolean {
  return Boolean(key.name === 'judge' ? isJudge : key.name === 'supplier' && isSupplier)
}

/** Returns true for a service that a third-party component gets without asking for it. */
export function wasInEveryContext({ name }: ServiceKey): boolean {
  return FORMER_SERVICE.test(name)
}
