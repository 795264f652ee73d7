import { describe, expect, it, vi } from 'vitest'
import type { Store } from '../../src/index.ts'
import { PATIENT } from '../node-kit.ts'
import { createStoreKit, type StoreKit, untilStatus } from './store-kit.ts'

/** The members of a kit, of which some are open. */
class Group implements Iterable<Store> {
  readonly #kit: StoreKit
  readonly #stores = new Map<number, Store>()

  constructor(kit: StoreKit) {
    this.#kit = kit
  }

  static async found(count: number, first: readonly number[]): Promise<Group> {
    const group = new Group(await createStoreKit(count))
    for (const index of first) await group.start(index, first)
    await Promise.all([...group].map((store) => store.ready()))
    await group.at(0).put('key', 'value')
    return group
  }

  [Symbol.iterator](): Iterator<Store> {
    return this.#stores.values()
  }

  at(index: number): Store {
    return this.#stores.get(index) ?? expect.fail(`member ${index} is not open`)
  }

  addresses(indexes: readonly number[]): string[] {
    return indexes.map((index) => this.#kit.members[index] ?? '')
  }

  /** Starts or restarts a member. */
  async start(index: number, list: readonly number[]): Promise<Store> {
    await this.stop(index)
    const store = await this.#kit.open(index, { members: this.addresses(list) })
    this.#stores.set(index, store)
    return store
  }

  async roll(indexes: readonly number[], list: readonly number[]): Promise<void> {
    for (const index of indexes) await (await this.start(index, list)).ready()
  }

  async stop(...indexes: number[]): Promise<void> {
    for (const index of indexes) {
      await this.#stores.get(index)?.close()
      this.#stores.delete(index)
    }
  }

  async expectData(index: number): Promise<void> {
    await this.at(index).ready()
    await this.at(index).put('other', 'value')
    expect(await this.at(index).get('key')).toBe('value')
  }
}

function replicasOf(store: Store): string[] {
  return store.status().view?.members.map(({ node }) => node) ?? []
}

describe('a change of the list', { timeout: 240_000 }, () => {
  it('makes five members three, which tolerate a failure', async () => {
    const group = await Group.found(5, [0, 1, 2, 3, 4])
    await group.roll([2, 3], [2, 3, 4])
    expect(replicasOf(group.at(3))).toHaveLength(5)
    expect(group.at(3).status().message).toContain('the list of members differs on')
    await group.roll([4], [2, 3, 4])
    expect(replicasOf(group.at(4))).toEqual(group.addresses([2, 3, 4]))
    await untilStatus(group.at(0), 'it is missing from the lists')
    await group.stop(0, 1, 2)
    await group.expectData(3)
  })

  it('makes three members one, and three again', async () => {
    const group = await Group.found(3, [0, 1, 2])
    await group.roll([2, 1], [2])
    await group.stop(0, 1)
    await group.expectData(2)
    expect(replicasOf(group.at(2))).toEqual(group.addresses([2]))
    for (const index of [0, 1]) await group.start(index, [0, 1, 2])
    await group.roll([2], [0, 1, 2])
    await group.at(2).ready({ voters: 3 })
    await group.stop(2)
    await group.expectData(0)
  })

  it('is not ready while a voter that only its own list lacks is stopped', async () => {
    const group = await Group.found(3, [0, 1, 2])
    await group.roll([0], [0])
    await group.stop(1)
    const isReady = vi.fn<() => void>()
    const ready = group.at(0).ready().then(isReady)
    await untilStatus(group.at(0), `${group.addresses([1]).join()} is unreachable and still votes`)
    await group.at(0).changes.available()
    expect(isReady).not.toHaveBeenCalled()
    await group.start(1, [0])
    await ready
  })

  it('replaces a member once its successor runs, and no library holds it back', async () => {
    const group = await Group.found(4, [0, 1, 2])
    const [leaving, staying] = [group.addresses([0]), group.addresses([1, 2, 3])]
    await group.roll([1], [1, 2, 3])
    const hold = group.at(0).changes.hold((nodes) => (nodes.length > 0 ? 'a replica' : undefined))
    const ready = (await group.start(2, [1, 2, 3])).ready()
    await untilStatus(group.at(2), `is held back by ${leaving.join()}`)
    await untilStatus(group.at(0), 'a replica')
    await group.start(3, [1, 2, 3])
    await vi.waitFor(() => expect(replicasOf(group.at(3))).toHaveLength(4), PATIENT)
    for (const { changes } of group) {
      await vi.waitFor(() => expect(changes.leaving()).toEqual(leaving), PATIENT)
      expect(changes.staying()).toEqual(staying)
    }
    hold[Symbol.dispose]()
    await ready
    await group.stop(0, 1)
    await group.expectData(3)
  })
})
