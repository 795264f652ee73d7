import { connect } from 'node:net'
import { createInterface } from 'node:readline'
import { expect, test } from 'vitest'
import { prepareRedisGuest } from '../../src/index.ts'
import { boot } from '../boot-kit.ts'

test('Redis responds over the network, and the guest exits with it', async () => {
  await using guest = boot(await prepareRedisGuest(), { guestPort: 6379 })
  await guest.line(/Ready to accept connections/)
  const client = connect(await guest.port(), '127.0.0.1')
  client.write('PING\r\nINCR visits\r\nCONFIG GET maxclients\r\n')
  const replies: string[] = []
  for await (const line of createInterface({ input: client })) {
    if (replies.push(line) === 7) client.write('SHUTDOWN\r\n')
  }
  // `maxclients` is unchanged, so Redis got the open file limit that it asked for.
  expect(replies).toEqual(['+PONG', ':1', '*2', '$10', 'maxclients', '$5', '10000'])
  await guest.line(/^guest: \/usr\/bin\/redis-server ended with exit code 0/)
  await guest.exited
  expect(guest.lines.filter((line) => /WARNING|cannot/.test(line))).toEqual([])
})
