import type { AbortOptions } from '@mycelium/interface'
import { ImagePullError } from '../errors.ts'
import { writeSparse } from '../import/sparse.ts'
import { QUOTA_BYTES_DEFAULT } from '../store/store.ts'
import { ask, bodyOf, PullFailure } from './http.ts'
import { SILENCE_MS_DEFAULT } from './pull.ts'

/** The least time between two lines of progress. */
const PROGRESS_INTERVAL_MS = 5_000

export interface DownloadInit extends AbortOptions {
  /** The file to create. The caller removes it after a failure. */
  readonly path: string
  readonly onProgress?: (line: string) => void
}

/**
 * Downloads a file of at most 64 GiB over HTTP or HTTPS, following redirects.
 *
 * Rejects with `ERR_IMAGES_PULL`, or with the error of the disk.
 */
export async function downloadFile(
  url: URL,
  { path, onProgress, ...options }: DownloadInit,
): Promise<void> {
  let amount = ''
  try {
    const headers = { 'accept-encoding': 'identity' }
    const answer = await ask(url, { ...options, headers, silenceMs: SILENCE_MS_DEFAULT })
    const {
      status,
      response,
      url: { host },
    } = answer
    try {
      if (status !== 200)
        throw new PullFailure(
          status === 404 ? 'missing' : 'answer',
          `${host} answers with status ${status}`,
        )
      const total = Number(response.headers['content-length'])
      if (total > QUOTA_BYTES_DEFAULT)
        throw new PullFailure('answer', `it has more than ${QUOTA_BYTES_DEFAULT} bytes`)
      const ofTotal = total ? ` of ${Math.ceil(total / 2 ** 20)}` : ''
      let [received, toldAt] = [0, -Infinity]
      await writeSparse(path, bodyOf(answer, QUOTA_BYTES_DEFAULT), (bytes) => {
        received += bytes
        amount = `${Math.floor(received / 2 ** 20)}${ofTotal} MiB`
        if (performance.now() - toldAt < PROGRESS_INTERVAL_MS) return
        toldAt = performance.now()
        onProgress?.(`downloading from ${host}: ${amount}`)
      })
    } finally {
      response.destroy()
    }
  } catch (cause) {
    options.signal?.throwIfAborted()
    if (!(cause instanceof PullFailure)) throw cause
    const reason = amount === '' ? cause.message : `${cause.message}, after ${amount}`
    throw new ImagePullError(
      { image: url.origin + url.pathname, problem: cause.problem, reason },
      { cause },
    )
  }
}
