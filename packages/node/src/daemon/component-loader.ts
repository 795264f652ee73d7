/** Imports components from the network into a running daemon. */
import { join } from 'node:path'
import {
  type Component,
  type ComponentOutline,
  explainError,
  type LoadedComponent,
  type Paths,
  UsageError,
} from '@mycelium/component'
import { declaredCommands } from '@mycelium/component/cli'
import type { ComponentHost, ComponentSlot } from '@mycelium/component/host'
import type { AbortOptions, Clock } from '@mycelium/interface'
import { type Advised, prefixed } from '@mycelium/interface/errors'
import { unlessAborted, withTimeout } from '@mycelium/interface/system'
import { Command } from 'commander'
import { Composition } from '../composition.ts'
import { readConfigFiles } from '../config/config-files.ts'
import { environmentSources, type NodeConfig, resolveConfig } from '../config/config.ts'
import { importFile } from '../config/foreign-components.ts'
import { onUncaughtErrorIn } from './uncaught-errors.ts'

/** How long the import and the start of a component may take together. */
const START_MS_MAX = 30_000

export interface LoaderDeps {
  readonly clock: Clock
  readonly paths: Paths
  readonly host: Pick<ComponentHost, 'attach' | 'detach' | 'isBusy'>
  /** Adds a declaration to the daemon's composition, or throws if it conflicts with it. */
  readonly declare: (component: Component) => Disposable
}

/** Implements `ComponentLoader.load`. */
export async function loadComponent(
  { clock, paths, host, declare }: LoaderDeps,
  { name, file }: { readonly name: string; readonly file: string },
  options: AbortOptions,
): Promise<LoadedComponent> {
  let uncaught: string | undefined
  onUncaughtErrorIn(file, (error) => (uncaught ??= `it threw an uncaught error: ${error.message}`))
  const createError = (): Error => new Error(`it did not start in ${START_MS_MAX / 1_000} s`)
  return await withTimeout({ clock, ms: START_MS_MAX, createError, ...options }, async (signal) => {
    const component = await unlessAborted(importFile(file), signal)
    if (component.name !== name) throw new UsageError(`its code is that of ${component.name}`)
    const outline = outlineOf(component)
    const config = await configOf(component, paths)
    // Whoever has loaded it decides when it stops, so the host must not.
    const pinned: Component = { ...component, starts: 'always' }
    await using opened = new AsyncDisposableStack()
    opened.use(declare(pinned))
    const slot = host.attach(pinned, config)
    opened.defer(() => host.detach(slot))
    await unlessAborted(slot.start(), signal)
    const ends = opened.move()
    return {
      outline,
      get isBusy() {
        return host.isBusy(slot)
      },
      get uncaught() {
        return uncaught
      },
      get failedCheck() {
        return failedCheckOf(slot)?.message
      },
      get remedy() {
        return failedCheckOf(slot)?.remedy
      },
      [Symbol.asyncDispose]: () => ends.disposeAsync(),
    }
  })
}

/** Throws `UsageError` for what would have to run in a command-line process. */
function outlineOf({ starts, records, commands = {} }: Component): ComponentOutline {
  const specs = Object.entries(commands).filter(([, { where }]) => where !== 'offline')
  const [streamed] = specs.find(([, { isStreamed }]) => isStreamed) ?? []
  if (streamed !== undefined)
    throw new UsageError(
      `its command ${streamed} is streamed, which only a local component's may be`,
    )
  // This throws for an input that cannot become options.
  declaredCommands(Object.fromEntries(specs))(new Command(), () => () => Promise.resolve())
  const outlines = specs.map(
    ([name, { summary, input, silenceMs }]) =>
      [name, { summary, input: input.toJSONSchema({ io: 'input' }), silenceMs }] as const,
  )
  return { startsAlways: starts === 'always', records, commands: Object.fromEntries(outlines) }
}

/**
 * Reads a component's settings. They have a file of their own, because an unknown key in
 * `config.yaml` keeps the daemon from starting.
 */
async function configOf({ name, settings }: Component, paths: Paths): Promise<NodeConfig> {
  // Only its own keys are valid there, not even those of the node.
  const own = { shape: settings?.shape ?? {}, settings: settings ? [settings] : [] }
  const composition: Composition = Object.assign(new Composition([]), own)
  const files = await readConfigFiles([join(paths.configFolder, 'components', `${name}.yaml`)])
  const sources = [...files, ...environmentSources(process.env, composition)]
  const effective = resolveConfig(sources, composition)
  settings?.check?.(effective)
  return effective.config
}

function failedCheckOf({ running, faults }: ComponentSlot): Advised | undefined {
  try {
    return [...(running?.checks?.() ?? []), ...faults.values()].find(({ ok }) => !ok)
  } catch (error) {
    return prefixed('checks: ', explainError(error))
  }
}
