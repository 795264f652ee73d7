/** Uploads a sample image to a registry, by the OCI's distribution API. */
import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { hash } from 'node:crypto'
import { gzipSync } from 'node:zlib'

const MEDIA_TYPE = 'application/vnd.oci.image'

/**
 * @param archivePath - from `prepareContainerArchive`
 * @param repository - its URL in a registry without credentials, as `http://HOST/v2/nginx/`
 * @param settings - replace fields of the image's `config`, such as `Env`
 */
export async function pushArchive(
  archivePath: string,
  repository: URL,
  settings: object = {},
): Promise<void> {
  const read = (name: string): Buffer<ArrayBuffer> =>
    execFileSync('tar', ['-xOf', archivePath, name], { maxBuffer: Infinity })
  const send = async (url: URL, init: RequestInit): Promise<Response> => {
    const response = await fetch(url, init)
    assert(response.ok, await response.text())
    return response
  }
  const upload = async (type: string, body: Buffer<ArrayBuffer>): Promise<object> => {
    const digest = `sha256:${hash('sha256', body)}`
    const begun = await send(new URL('blobs/uploads/', repository), { method: 'POST' })
    const target = new URL(begun.headers.get('location') ?? '', repository)
    target.searchParams.set('digest', digest)
    await send(target, { method: 'PUT', body })
    return { mediaType: `${MEDIA_TYPE}.${type}`, size: body.length, digest }
  }
  const image = JSON.parse(read('config.json').toString()) as { config: object }
  const config = JSON.stringify({ ...image, config: { ...image.config, ...settings } })
  const manifest = {
    schemaVersion: 2,
    mediaType: `${MEDIA_TYPE}.manifest.v1+json`,
    config: await upload('config.v1+json', Buffer.from(config)),
    layers: [await upload('layer.v1.tar+gzip', gzipSync(read('layer.tar')))],
  }
  await send(new URL('manifests/latest', repository), {
    method: 'PUT',
    headers: { 'content-type': manifest.mediaType },
    body: JSON.stringify(manifest),
  })
}
