/** Runs the floor, a minimal replicated store that serves as a baseline. */
import { randomBytes } from 'node:crypto'
import { once } from 'node:events'
import { connect } from 'node:net'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { freePorts, MemberProcess } from '@mycelium/test-support/member-process'
import type { Store } from './contender.ts'

const PROGRAM = fileURLToPath(new URL('floor-member.ts', import.meta.url))

/**
 * Creates three `floor-member.ts` processes.
 * @param folder - an existing directory for their files
 */
export async function createFloor(folder: string): Promise<Store> {
  const [leader = 0, ...followers] = await freePorts(3)
  const key = randomBytes(32).toString('hex')
  const members: MemberProcess[] = []
  const launch = async (port: number, others: readonly number[] = []): Promise<void> => {
    const file = join(folder, String(port))
    const args = [file, key, ...[port, ...others].map(String)]
    const member = new MemberProcess([process.execPath, PROGRAM, ...args], `${file}.log`)
    members.push(member)
    await member.untilReady(async () => {
      const socket = connect(port, '127.0.0.1')
      await once(socket, 'connect')
      socket.destroy()
    })
  }
  return {
    name: 'floor: three bare Node processes',
    clientConfig: { contender: 'floor', port: leader, key },
    start: async () => {
      await Promise.all(followers.map((port) => launch(port)))
      await launch(leader, followers)
    },
    members: () => members,
    stop: async () => void (await Promise.all(members.map((member) => member.kill()))),
  }
}
