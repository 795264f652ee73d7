import {
  type Component,
  defineComponent,
  NODE_COMMANDS,
  type Settings,
  type SettingsShape,
  UsageError,
  type Words,
} from '@mycelium/component'
import { folded } from '@mycelium/component/core'
import type { OwnedCommand } from '@mycelium/component/host'
import { COMPONENTS } from './components.ts'
import { NODE_SETTINGS } from './settings.ts'
import { NODE_WORDS } from './words.ts'

export const COMPONENT_NAME: RegExp = /^[a-z][a-z0-9-]{0,31}$/

/**
 * The node's own settings and commands, declared as a component. It runs for as long as the
 * process.
 */
export const NODE: Component = defineComponent({
  name: 'node',
  settings: NODE_SETTINGS,
  commands: NODE_COMMANDS,
  words: NODE_WORDS,
})

/** The combined declarations of all components of a node. */
export class Composition {
  /** All components, starting with the node itself. */
  readonly components: readonly Component[]
  /** The settings, without duplicates: components of one package may share theirs. */
  readonly settings: readonly Settings[]
  readonly shape: SettingsShape
  readonly commands: ReadonlyMap<string, OwnedCommand>
  readonly words: readonly Words[]

  /**
   * @throws {UsageError} if two components declare the same name, or one precedes its dependency
   */
  constructor(components: readonly Component[]) {
    this.components = [NODE, ...components]
    checkNames(this.components)
    this.settings = [...new Set(this.components.flatMap(({ settings }) => settings ?? []))]
    this.shape = Object.fromEntries(this.settings.flatMap(({ shape }) => Object.entries(shape)))
    this.commands = new Map(
      this.components.flatMap((owner) =>
        Object.entries(owner.commands ?? {}).map(
          ([name, spec]) => [name, { spec, owner }] as const,
        ),
      ),
    )
    this.words = this.components.flatMap(({ words }) => words ?? [])
  }

  /**
   * Looks up a command.
   * @throws {UsageError} if it does not exist
   */
  command(name: string): OwnedCommand {
    const found = this.commands.get(name)
    if (found === undefined) throw new UsageError(`there is no command ${name}`)
    return found
  }
}

/** The composition of a node without third-party components. */
export const BUILT_IN: Composition = new Composition(COMPONENTS)

function checkNames(components: readonly Component[]): void {
  const ownFields = Object.keys(NODE_COMMANDS.status.output.shape)
  const owners = new Map(ownFields.map((field) => [`field of the status ${field}`, NODE.name]))
  const shared = new Set<Settings | undefined>()
  for (const { name, needs = [], settings, commands = {}, status } of components) {
    const refuse = (why: string): UsageError => new UsageError(`the component ${name} ${why}`)
    if (!COMPONENT_NAME.test(name)) throw refuse('must be named by 1 to 32 of a-z, 0-9 and -')
    const missing = needs.find((need) => !owners.has(`name ${need}`))
    if (missing !== undefined) throw refuse(`needs ${missing}, which does not come before it`)
    const keys = shared.has(settings) ? [] : Object.keys(settings?.shape ?? {})
    shared.add(settings)
    for (const claim of [
      `name ${name}`,
      ...keys.map((key) => `setting ${folded(key)}`),
      ...Object.keys(commands).map((command) => `command ${command}`),
      ...Object.keys(status?.fields ?? {}).map((field) => `field of the status ${field}`),
    ]) {
      if (owners.has(claim)) throw refuse(`has the ${claim}, as ${owners.get(claim)} does`)
      owners.set(claim, name)
    }
  }
}
