/**
 * In a clone that npm made to build the command `mycelium` (see scripts/prepare.sh): has the Node
 * that built it packed with it, if the one that npm runs on does not run it. npm unpacks it by
 * `postinstall`.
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
  // npm packs everything at the highest level, which takes it ten times as long as this.
  writeFileSync(packed, gzipSync(readFileSync(process.execPath), { level: 1 }), { mode: 0o755 })
}
