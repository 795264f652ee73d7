import { execFile } from 'node:child_process'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { expect, it } from 'vitest'

it('loads libp2p when it starts, and neither mDNS nor TLS before they are used', async () => {
  const program = join(import.meta.dirname, 'programs/loaded.ts')
  const args = ['--conditions=@mycelium/source', program, 'libp2p', '@libp2p/mdns', '@libp2p/tls']
  args.push('multicast-dns')
  const { stdout } = await promisify(execFile)(process.execPath, args)
  expect(JSON.parse(stdout)).toEqual({ imported: [], started: ['libp2p'] })
})
