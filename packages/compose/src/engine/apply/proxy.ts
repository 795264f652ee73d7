/** Loads and controls the proxy that ends TLS in a guest. */
import { createReadStream } from 'node:fs'
import { prepareProxyArchive } from '@mycelium/images'
import { embed } from '@mycelium/interface/embed'
import { within } from '@mycelium/interface/system'
import { failureMessage } from '../../core/apply/failure-message.ts'
import { withVariables } from '../../core/apply/guest-scripts.ts'
import { PROXY_IMAGE, PROXY_SERVICE } from '../../core/https/proxy-backends.ts'
import {
  ADMIN_PORT,
  type CertificateKind,
  KEPT_FOLDER,
  PINS,
} from '../../core/https/proxy-layout.ts'
import { NAME_LENGTH_MAX } from '../../core/model/site.ts'
import { ComposeFailedError } from '../../errors.ts'
import type { EngineApi } from '../api/engine-api.ts'
import { exec } from '../streams/exec.ts'
import { loadArchive } from '../resources/images.ts'

const CONTROL = embed('./proxy-control.sh', import.meta.url)
/** The functions of that script. */
type Operation = 'show' | 'request' | 'install' | 'pin' | 'drain'

/** The most characters that are read of a script's output. A handshake has about 5,000. */
const OUTPUT_LENGTH_MAX = 65_536
const STEP_MS_MAX = 120_000
const PEM_CERTIFICATE = /-----BEGIN CERTIFICATE-----[^-]*-----END CERTIFICATE-----/

/** The certificates of a project's proxy. All are PEM, and keys never leave the guest. */
export interface ProxyCertificates {
  /** Makes a TLS handshake in the guest, and returns the certificate for this name, if any. */
  served(name: string): Promise<string | undefined>
  /** Makes a new key, and returns a request whose subject is the start of the first name. */
  request(kind: CertificateKind, names: readonly string[]): Promise<string>
  /** Stores and serves the chain for the last request. Open connections continue. */
  install(kind: CertificateKind, chain: string): Promise<void>
}

export function proxyCertificates(api: EngineApi): ProxyCertificates {
  // A guest that never answers must not keep a node from checking other projects.
  const run = (operation: Operation, ...args: string[]): Promise<string> =>
    within(STEP_MS_MAX, api.signal, (signal) => runInProxy(api.until(signal), operation, ...args))
  return {
    served: async (name) => PEM_CERTIFICATE.exec(await run('show', name))?.[0],
    request: (kind, names) => {
      const subject = names[0]?.slice(0, NAME_LENGTH_MAX) ?? ''
      return run('request', kind, subject, names.map((one) => `DNS:${one}`).join())
    },
    install: async (kind, chain) => void (await run('install', kind, chain)),
  }
}

/** Loads the proxy's image. With `renew`, it first looks for newer Debian packages. */
export async function loadProxyImage(
  api: EngineApi,
  init: { readonly onProgress: (line: string) => void; readonly renew?: boolean },
): Promise<void> {
  const { Arch } = await api.json<{ Arch: string }>('GET /version')
  const architecture = Arch === 'arm64' ? 'aarch64' : 'x86_64'
  const { signal } = api
  const { archivePath } = await prepareProxyArchive(PROXY_IMAGE, { ...init, architecture, signal })
  init.onProgress('loading HAProxy')
  await loadArchive(api, PROXY_IMAGE, createReadStream(archivePath))
}

/** Runs an operation in the proxy's container, and returns its output. */
export async function runInProxy(
  api: EngineApi,
  operation: Operation,
  ...args: readonly string[]
): Promise<string> {
  const script = withVariables({ ADMIN_PORT, KEPT_FOLDER, PINS }, CONTROL)
  const command = ['sh', '-c', script, 'sh', operation, ...args]
  const execution = await exec(api, { service: PROXY_SERVICE, command })
  const texts = { stdout: '', stderr: '' }
  for await (const { stream, bytes } of execution.output) {
    texts[stream] += Buffer.from(bytes).toString()
    if (texts[stream].length > OUTPUT_LENGTH_MAX)
      throw new ComposeFailedError(`the output of ${PROXY_SERVICE} is too long`)
  }
  if ((await execution.exitCode()) === 0) return texts.stdout
  const said = (texts.stderr || texts.stdout).trim().split('\n').at(-1) ?? ''
  throw new ComposeFailedError(failureMessage(`${PROXY_SERVICE} has failed`, { said }))
}
