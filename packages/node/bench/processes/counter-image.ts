import { createHash } from 'node:crypto'
import { readFile, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { packTar } from '@mycelium/interface/tar'
import { runCompiler } from '@mycelium/test-support/compiler'
import { runTool } from '@mycelium/test-support/system'

/** Builds a container image that has only `counter.c`, and returns the path of its archive. */
export async function buildCounterImage(folder: string, port: number): Promise<string> {
  const source = join(import.meta.dirname, 'counter.c')
  await runCompiler('gcc', [
    '-O2',
    '-static',
    `-DPORT=${port}`,
    source,
    '-o',
    join(folder, 'counter'),
  ])
  runTool('tar', ['-cf', 'layer.tar', 'counter'], folder)
  const layer = await readFile(join(folder, 'layer.tar'))
  const config = {
    architecture: process.arch === 'x64' ? 'amd64' : process.arch,
    os: 'linux',
    config: { Cmd: ['/counter'] },
    rootfs: {
      type: 'layers',
      diff_ids: [`sha256:${createHash('sha256').update(layer).digest('hex')}`],
    },
  }
  const manifest = [{ Config: 'config.json', RepoTags: ['counter:1'], Layers: ['layer.tar'] }]
  const files = [
    { name: 'manifest.json', bytes: Buffer.from(JSON.stringify(manifest)) },
    { name: 'config.json', bytes: Buffer.from(JSON.stringify(config)) },
    { name: 'layer.tar', bytes: layer },
  ]
  const path = join(folder, 'counter.tar')
  await writeFile(path, packTar(files, 0))
  return path
}
