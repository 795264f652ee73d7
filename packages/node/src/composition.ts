import {
  type Component,
  defineComponent,
  NODE_COMMANDS,
  type Settings,
  type SettingsShape,
  UsageError,
  type Words,
} from '@mycelium/component'
import { checkNames, type OwnedCommand } from '@mycelium/component/host'
import { COMPONENTS } from './components.ts'
import { NODE_SETTINGS } from './config/settings.ts'
import { NODE_WORDS } from './words.ts'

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
