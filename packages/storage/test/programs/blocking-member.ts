/** A member that serves a volume over NBD, and then waits synchronously for a client of it. */
import { spawnSync } from 'node:child_process'
import { openStore } from '@mycelium/spores'
import { openStorage } from '../../src/index.ts'

const [directory = '', listen = ''] = process.argv.slice(2)
const secret = 'the secret of the member of this test'
const cluster = await openStore({ directory, listen, members: [listen], secret })
const storage = await openStorage({ directory, cluster })
const { uri } = await storage.open('web', { create: { sizeBytes: 2 ** 20 }, nbd: true })
// The client waits for the server's greeting, or until the test closes the standard input.
const client = `
process.stdin.resume().on('end', process.exit)
require('node:net').connect(process.argv[1]).on('data', () => process.exit()).on('error', () => {})`
const socket = new URL(uri).searchParams.get('socket') ?? ''
spawnSync(process.execPath, ['-e', client, socket], { stdio: 'inherit' })
process.exit()
