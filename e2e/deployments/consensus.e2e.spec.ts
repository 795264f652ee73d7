import { join } from 'node:path'
import { shortOrLong } from '@mycelium/test-support/long-form'
import { expect, it, vi } from 'vitest'
import type {
  MemberInit,
  RegisterVerbs,
} from '../../packages/consensus/test/programs/register-member.ts'
import { type Container, Hosts, NO_CONTAINERS } from './containers.ts'
import { History, PATIENT } from './history.ts'

const PROGRAM = join(
  import.meta.dirname,
  '../../packages/consensus/test/programs/register-member.ts',
)
const ALL = [0, 1, 2, 3]
/** It is longer than the timeout for a leader. */
const BLOCK_MS = 2_000

it(
  `in containers, a BFT group stays linearizable through rolling restarts${NO_CONTAINERS}`,
  { skip: NO_CONTAINERS !== '', timeout: 1_200_000 },
  async () => {
    await using hosts = await Hosts.create()
    using history = new History()
    const members = new Map<number, Container<RegisterVerbs>>()
    const initOf = (index: number): MemberInit => {
      const addresses = ALL.map((one) => hosts.addressOf(one))
      return { index, hosts: addresses, directory: hosts.directoryOf(index) }
    }
    const start = async (host: number): Promise<void> => {
      const member = await hosts.run<RegisterVerbs>(PROGRAM, host)
      // A killed container frees its directory a moment after its parent has ended.
      await vi.waitFor(
        async () => expect(await member.ask('open', initOf(host))).toBeUndefined(),
        PATIENT,
      )
      await member.ask('ready')
      members.set(host, member)
    }
    const restart = async (host: number, isWiped: boolean): Promise<void> => {
      const member = members.get(host)
      members.delete(host)
      await member?.kill()
      if (isWiped) await hosts.wipe(host)
      await start(host)
    }
    await Promise.all(ALL.map(start))
    for (const host of ALL) {
      history.add(`member ${host}`, 'consensus', async (call) =>
        members.get(host)?.ask('call', call),
      )
    }
    await history.untilWritten()

    const second = await hosts.run<RegisterVerbs>(PROGRAM)
    expect(await second.ask('open', initOf(0))).toBe('ERR_CONSENSUS_FOLDER')
    await second.kill()
    for (const blocked of shortOrLong([[0]], [[0], [1], [2, 3], ALL])) {
      await Promise.all(blocked.map(async (host) => members.get(host)?.ask('block', BLOCK_MS)))
      await history.untilWritten()
    }
    for (const host of ALL) await restart(host, host === 2)
    await history.untilWritten()
    for (const host of shortOrLong([], ALL)) await restart(host, true)
    await history.untilWritten()
    await history.expectLinearizable()
  },
)
