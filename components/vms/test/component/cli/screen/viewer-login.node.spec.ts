import { once } from 'node:events'
import { type AddressInfo, connect, createServer, type Socket } from 'node:net'
import { expect, it, onTestFinished } from 'vitest'
import {
  admitViewer,
  readExactly,
  responseTo,
} from '../../../../src/component/cli/screen/viewer-login.ts'

async function dial() {
  const server = createServer().listen(0, '127.0.0.1')
  await once(server, 'listening')
  const viewer = connect((server.address() as AddressInfo).port, '127.0.0.1')
  const [accepted] = (await once(server, 'connection')) as [Socket]
  server.close()
  onTestFinished(() => [viewer, accepted].forEach((one) => one.destroy()))
  const admitted = admitViewer(accepted, 'password')
  await readExactly(viewer, 12)
  return { viewer, admitted }
}

it.each([
  ['RFB 003.003\n', 4],
  ['RFB 003.889\n', 4],
  ['RFB 003.007\n\x02', 2],
  ['RFB 003.008\n\x02', 2],
])('admits %j only with the password', async (greeting, offerBytes) => {
  for (const password of ['password', 'passw0rd']) {
    const { viewer, admitted } = await dial()
    viewer.write(greeting)
    await readExactly(viewer, offerBytes)
    viewer.write(Uint8Array.of(...responseTo(await readExactly(viewer, 16), password), 1))
    expect(await admitted).toBe(password === 'password')
  }
})

it.each(['', 'RFB', 'GET / HTTP/1.1\r\n', 'RFB 003.008\n\x01\x01'])('refuses %j', async (bytes) => {
  const { viewer, admitted } = await dial()
  viewer.end(bytes)
  expect(await admitted).toBe(false)
})
