import { fileURLToPath } from 'node:url'
import { NamespaceProcess } from '@mycelium/test-support/namespace-process'
import type { Verbs } from './programs/place.ts'

const PROGRAM = fileURLToPath(new URL('programs/place.ts', import.meta.url))

/** A process of programs/place.ts in a network namespace. */
export class Place extends NamespaceProcess<Verbs> {
  /** @param beside - the process whose namespace this one joins, instead of a new one */
  constructor(heard: Set<string>, beside?: Place) {
    super({ program: PROGRAM, namespace: beside?.namespace, onEvent: (text) => heard.add(text) })
  }

  /** Runs shell lines in the namespace, and resolves to their output. */
  async run(...lines: string[]): Promise<string> {
    return (await this.execute(['sh', '-ec', lines.join('\n')])).trim()
  }
}
