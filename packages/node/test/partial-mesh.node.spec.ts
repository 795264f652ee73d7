import { expect, it } from 'vitest'
import type { Daemon } from '../src/daemon.ts'
import { eventually, Garden } from './decisions-kit.ts'

/** One voter is the only hub, so that the other full nodes lack links to some members. */
const SETTINGS = { meshNodes: 2, voters: 1, vms: false }
const FULL = ['a', 'b', 'c', 'd', 'e']
/** The rings are random. Each further light node makes it likelier that one link is missing. */
const LIGHT_MAX = 8

it('a light node follows the BFT log, although it had no link to a member', async () => {
  await using garden = new Garden()
  const start = async (name: string, type?: string): Promise<Daemon> => {
    await garden.enter(name, name === 'a' ? undefined : 'a', type)
    const daemon = await garden.start(name, SETTINGS)
    await garden.do(name, 'status --wait --timeout 90')
    return daemon
  }
  for (const name of FULL) await start(name)
  let light = ''
  for (let count = 0; count < LIGHT_MAX; count++) {
    light = `light-${count}`
    const daemon = await start(light, 'light')
    const { members } = daemon.status
    if (members.some(({ isAuthority, gossip }) => isAuthority && gossip === 'alive')) break
  }

  await garden.propose('abcd', 'policy volumes.copies 2')
  await eventually(async () => {
    const { status, policies } = await garden.decisions(light)
    expect([status?.reached, policies['volumes.copies']]).toEqual([FULL.length, '2'])
  })
}, 240_000)
