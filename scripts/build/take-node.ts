/**
 * Runs in the clone that npm makes to build the command `mycelium` (see scripts/prepare.sh). If the
 * user's Node cannot run the command, this adds the Node that built it to the package. The
 * `postinstall` script unpacks it.
 */
import { spawnSync } from 'node:child_process'
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { gzipSync } from 'node:zlib'
import { root } from '../../test-support/system.ts'

const isClone = process.env['_PACOTE_NO_PREPARE_'] !== undefined
const users = process.env['npm_node_execpath'] ?? 'node'
const command = [join(root, 'packages/node/dist/bin.js'), '--version']
if (isClone && spawnSync(users, command).status !== 0) {
  const packed = join(root, 'build/node.gz')
  mkdirSync(dirname(packed), { recursive: true })
  // npm would compress it at the highest level, which takes ten times as long.
  writeFileSync(packed, gzipSync(readFileSync(process.execPath), { level: 1 }), { mode: 0o755 })
}
