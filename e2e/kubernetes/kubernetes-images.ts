/** Builds an OCI archive from this machine's busybox, so that tests need no registry. */
import { execFileSync, spawnSync } from 'node:child_process'
import { createHash } from 'node:crypto'
import { copyFileSync, mkdirSync, symlinkSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'

export const IMAGE = 'test.invalid/busybox:1'
const BUSYBOX = '/bin/busybox'
const OCI = 'application/vnd.oci.image'

const said = (program: string, ...args: string[]): Buffer =>
  execFileSync(program, args, { maxBuffer: 2 ** 26 })

/**
 * Builds the archive, which also replaces containerd's pod sandbox image.
 * @returns its path
 */
export function makeImages(folder: string): string {
  const [root, layout] = [join(folder, 'image-root'), join(folder, 'image')]
  for (const path of [join(root, 'bin'), join(layout, 'blobs/sha256')]) {
    mkdirSync(path, { recursive: true })
  }
  copyFileSync(BUSYBOX, join(root, BUSYBOX))
  for (const applet of said(BUSYBOX, '--list').toString().trim().split('\n')) {
    if (applet !== 'busybox') symlinkSync('busybox', join(root, 'bin', applet))
  }
  const { stdout } = spawnSync('ldd', [BUSYBOX], { encoding: 'utf8' })
  const libraries = stdout.match(/\/\S+/g) ?? []
  if (libraries.length > 0) said('cp', '--dereference', '--parents', ...libraries, root)
  const blob = (type: string, content: Buffer | object) => {
    const bytes = Buffer.isBuffer(content) ? content : Buffer.from(JSON.stringify(content))
    const hash = createHash('sha256').update(bytes).digest('hex')
    writeFileSync(join(layout, 'blobs/sha256', hash), bytes)
    return { mediaType: `${OCI}.${type}`, digest: `sha256:${hash}`, size: bytes.length }
  }
  const layer = blob('layer.v1.tar', said('tar', '-C', root, '-c', '.'))
  const config = blob('config.v1+json', {
    os: 'linux',
    architecture: process.arch === 'x64' ? 'amd64' : process.arch,
    config: { Env: ['PATH=/bin'], Cmd: ['sleep', '1000000'] },
    rootfs: { type: 'layers', diff_ids: [layer.digest] },
  })
  const manifest = blob('manifest.v1+json', { schemaVersion: 2, config, layers: [layer] })
  const defaults = said('containerd', 'config', 'default').toString()
  const [, sandbox] = /^\s*sandbox(?:_image)? = ["'](.+)["']/m.exec(defaults) ?? []
  const manifests = [IMAGE, sandbox].map((name) => {
    return { ...manifest, annotations: { 'io.containerd.image.name': name } }
  })
  writeFileSync(join(layout, 'index.json'), JSON.stringify({ schemaVersion: 2, manifests }))
  writeFileSync(join(layout, 'oci-layout'), '{"imageLayoutVersion":"1.0.0"}')
  said('tar', '-C', layout, '-cf', `${layout}.tar`, '.')
  return `${layout}.tar`
}
