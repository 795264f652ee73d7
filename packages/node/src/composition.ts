import {
  type CommandSpec,
  type Component,
  defineComponent,
  NODE_COMMANDS,
  type Settings,
  type SettingsShape,
  UsageError,
  type Words,
} from '@mycelium/component'
import { folded } from '@mycelium/component/core'
import { COMPONENTS } from './components.ts'
import { NODE_SETTINGS } from './settings.ts'
import { NODE_WORDS } from './words.ts'

const NAME = /^[a-z][a-z0-9-]{0,31}$/

/** What the node itself declares, in the same form. It runs as long as its process does. */
export const NODE: Component = defineComponent({
  name: 'node',
  settings: NODE_SETTINGS,
  commands: NODE_COMMANDS,
  words: NODE_WORDS,
})

/** One thing that a node is asked to do; `input` is what the schema of `name` gave. */
export interface NodeCommand {
  readonly name: string
  readonly input: Record<string, unknown>
}

export interface OwnedCommand {
  readonly spec: CommandSpec
  readonly owner: Component
}

/** All that the components of a node declare, put together. */
export class Composition {
  /** The node itself first. */
  readonly components: readonly Component[]
  /** Each once: components of one package may share theirs. */
  readonly settings: readonly Settings[]
  readonly shape: SettingsShape
  readonly commands: ReadonlyMap<string, OwnedCommand>
  readonly words: readonly Words[]

  /** @throws {UsageError} two declare the same name, or one needs what is not before it */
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

  /** @throws {UsageError} there is none */
  command(name: string): OwnedCommand {
    const found = this.commands.get(name)
    if (found === undefined) throw new UsageError(`there is no command ${name}`)
    return found
  }
}

/** Of a node whose configuration names no component of others. */
export const BUILT_IN: Composition = new Composition(COMPONENTS)

function checkNames(components: readonly Component[]): void {
  const ownFields = Object.keys(NODE_COMMANDS.status.output.shape)
  const owners = new Map(ownFields.map((field) => [`field of the status ${field}`, NODE.name]))
  const shared = new Set<Settings | undefined>()
  for (const { name, needs = [], settings, commands = {}, status } of components) {
    const refuse = (why: string): UsageError => new UsageError(`the component ${name} ${why}`)
    if (!NAME.test(name)) throw refuse('must be named by 1 to 32 of a-z, 0-9 and -')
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
