import { once } from 'node:events'
import { type AddressInfo, createServer } from 'node:net'
import { expect, it } from 'vitest'
import { CounterClient, type CounterEvent } from '../../../src/drill/process/counter-client.ts'

it.for([
  ['a lost response', ['count 5', 'count 7'], 'end', 'wrong'],
  ['a repeated response', ['count 5\ncount 5'], 'end', 'wrong'],
  ['a damaged response', ['count 5', 'cound 6'], 'end', 'wrong'],
  ['a closed connection', ['count 5'], 'end', 'ended'],
  ['a reset connection', ['count 5'], 'resetAndDestroy', 'ended'],
] as const)('notices %s', async ([, responses, ending, type], { signal }) => {
  const left = ['count 4', ...responses]
  await using server = createServer((socket) => {
    socket.on('error', () => {})
    socket.on('data', () =>
      left.length > 0 ? socket.write(`${left.shift()}\n`) : socket[ending](),
    )
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  const { address: host, port } = server.address() as AddressInfo
  const events: CounterEvent[] = []
  const client = new CounterClient((event) => events.push(event))
  client.report()
  await client.run({ host, port }, signal)
  expect(events).toMatchObject([
    { type: 'report', first: 4, count: 4 },
    { type, first: 4, count: 5 },
  ])
})
