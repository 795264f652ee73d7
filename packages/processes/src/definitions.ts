import type { AbortOptions } from '@mycelium/interface'
import type { ProcessDefinition } from './core/definition.ts'
import { ProcessNotFoundError } from './errors.ts'
import type { ProcessTable } from './host-deps.ts'

/** Looks up and changes the definitions of a process table. */
export class Definitions {
  readonly #table: ProcessTable
  #byId = new Map<string, ProcessDefinition>()

  constructor(table: ProcessTable) {
    this.#table = table
  }

  /** Reads the table's copy again. */
  refresh(): void {
    this.#byId = new Map(this.#table.list().map((one) => [one.id, one]))
  }

  get all(): readonly ProcessDefinition[] {
    return [...this.#byId.values()]
  }

  get(id: string): ProcessDefinition | undefined {
    return this.#byId.get(id)
  }

  /** @throws {ProcessNotFoundError} */
  named(name: string): ProcessDefinition {
    const found = this.all.find((one) => one.name === name)
    if (found === undefined) throw new ProcessNotFoundError(name)
    return found
  }

  /** Returns the processes whose output is piped to a process. */
  writersOf(id: string): ProcessDefinition[] {
    return this.all.filter(({ pipe }) => pipe?.to === id)
  }

  /** Writes the fields that `decide` returns, if any, as a new generation. */
  async change(
    { name, id }: ProcessDefinition,
    decide: (current: ProcessDefinition) => Partial<ProcessDefinition> | undefined,
    options: AbortOptions,
  ): Promise<ProcessDefinition> {
    const next = (current: ProcessDefinition | undefined): ProcessDefinition => {
      if (current?.id !== id) throw new ProcessNotFoundError(name)
      const fields = decide(current)
      return fields ? { ...current, ...fields, generation: current.generation + 1 } : current
    }
    return await this.#table.update(name, next, options)
  }
}
