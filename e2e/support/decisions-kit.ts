/** Manages named test nodes, and runs the commands for proposals and decisions on them. */
import type { NodeStatus } from '@mycelium/component'
import { expect, vi } from 'vitest'
import { must, mycelium, type Outcome, Place } from '../../packages/node/test/commands-kit.ts'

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

  /**
   * Adds a node to the network.
   * @param by - the node that admits it; without one, it creates the network
   */
  async enter(name: string, by?: string, type = 'sclerotium-dedicated'): Promise<void> {
    this.ids[name] = (await this.ask<{ node: string }>(name, 'identity show')).node
    if (by === undefined) return void (await this.do(name, 'init --name garden'))
    const token = this.put(`${name}.token`, await this.do(by, `token create --type ${type}`))
    await this.do(name, `join --token-file ${token}`)
  }

  /** Waits until each of these nodes is ready, and connected to exactly this set. */
  async meet(names: readonly string[]): Promise<void> {
    for (const name of names) {
      await eventually(async () => {
        const { members } = await this.ask<NodeStatus>(name, 'status')
        const there = members.filter(({ state }) => state !== 'away').map(({ node }) => node)
        expect(there).toEqual(names.map((one) => this.ids[one]!).sort())
      })
    }
  }

  /**
   * Proposes on the first node and approves on the others.
   * @returns the proposal's id
   */
  async propose([first = '', ...others]: Iterable<string>, what: string): Promise<string> {
    const { proposal } = await this.ask<{ proposal: { id: string } }>(first, `propose ${what}`)
    for (const name of others) await eventually(() => this.do(name, `approve ${proposal.id}`))
    return proposal.id
  }

  /** Waits until a command prints `text` on each of these nodes. */
  async shows(names: Iterable<string>, line: string, text: string | RegExp): Promise<void> {
    for (const name of names)
      await eventually(async () => expect(await this.do(name, line)).toMatch(text))
  }
}
