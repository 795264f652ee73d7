/** Nodes by name, and the commands about their decisions. */
import type { NodeStatus } from '@mycelium/component'
import { expect, vi } from 'vitest'
import { must, mycelium, type Outcome, Place } from './commands-kit.ts'

export const eventually = <Value>(check: () => Promise<Value>): Promise<Value> =>
  vi.waitFor(check, { timeout: 90_000, interval: 150 })

interface Decisions {
  readonly status?: { readonly log: string; readonly members: string[]; readonly reached: number }
  readonly policies: Record<string, string>
}

export class Garden extends Place {
  readonly ids: Record<string, string> = {}

  try(name: string, line: string): Promise<Outcome> {
    return mycelium(...line.split(' '), '--data-dir', this.path(name))
  }

  do(name: string, line: string): Promise<string> {
    return must(...line.split(' '), '--data-dir', this.path(name))
  }

  async ask<Answer>(name: string, line: string): Promise<Answer> {
    return JSON.parse(await this.do(name, `${line} -o json`)) as Answer
  }

  decisions(name: string): Promise<Decisions> {
    return this.ask(name, 'decisions')
  }

  /** @param by - absent: it makes the network */
  async enter(name: string, by?: string, type = 'sclerotium-dedicated'): Promise<void> {
    this.ids[name] = (await this.ask<{ node: string }>(name, 'identity show')).node
    if (by === undefined) return void (await this.do(name, 'init --name garden'))
    const token = this.put(`${name}.token`, await this.do(by, `token create --type ${type}`))
    await this.do(name, `join --token-file ${token}`)
  }

  /** Until each of them is ready, and connected to these and no others. */
  async meet(names: readonly string[]): Promise<void> {
    for (const name of names) {
      await eventually(async () => {
        const { members } = await this.ask<NodeStatus>(name, 'status')
        const there = members.filter(({ state }) => state !== 'away').map(({ node }) => node)
        expect(there).toEqual(names.map((one) => this.ids[one]!).sort())
      })
    }
  }

  /** The first proposes, and the others approve. @returns its id */
  async propose([first = '', ...others]: Iterable<string>, what: string): Promise<string> {
    const { proposal } = await this.ask<{ proposal: { id: string } }>(first, `propose ${what}`)
    for (const name of others) await eventually(() => this.do(name, `approve ${proposal.id}`))
    return proposal.id
  }

  /** Until a command prints this on each of them. */
  async shows(names: Iterable<string>, line: string, text: string | RegExp): Promise<void> {
    for (const name of names)
      await eventually(async () => expect(await this.do(name, line)).toMatch(text))
  }
}
