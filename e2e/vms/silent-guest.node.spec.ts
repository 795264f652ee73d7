import { once } from 'node:events'
import { type AddressInfo, createServer } from 'node:net'
import { createInterface } from 'node:readline'
import { WriterProcess } from '@mycelium/drills/testing'
import { expect, it, onTestFinished } from 'vitest'
import { BUNDLE } from '../../packages/node/test/bundle.ts'

/** Shortens the minute for which a drill waits for an answer. */
const SLACK = 0.01

it('a drill fails if its guest hangs with an open connection', async ({ signal }) => {
  let isHanging = false
  const hasHung = Promise.withResolvers<void>()
  const server = createServer((socket) => {
    createInterface({ input: socket })
      .on('error', () => {})
      .on('line', (line) => {
        if (isHanging) hasHung.resolve()
        else socket.write(line.startsWith('INFO') ? '$10\r\nrun_id:abc\r\n' : ':1\r\n')
      })
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  const [, program = ''] = process.argv
  process.argv[1] = BUNDLE
  onTestFinished(() => {
    process.argv[1] = program
    server.close()
  })
  const { port } = server.address() as AddressInfo
  await using writer = new WriterProcess({ host: '127.0.0.1', port }, [], signal)
  const { runId } = await writer.report(60_000)
  isHanging = true
  await hasHung.promise
  await expect(writer.conclude(runId, SLACK)).rejects.toMatchObject({
    name: 'DrillFailedError',
    message: 'the client of the VM got no response for 1 s',
  })
})
