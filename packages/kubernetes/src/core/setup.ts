/** The files and programs that a machine needs to run Kubernetes. */
import { API_PORT, NODE_LABEL } from '../constants.ts'
import type { Machine } from './roster.ts'

/** The API's URL, which is the same on every machine. */
export const API_URL: string = `https://127.0.0.1:${API_PORT}`

export interface Program {
  readonly name: string
  readonly command: string
  readonly args: readonly string[]
  /** Delays the start until the API responds. Started sooner, it would build up a long backoff. */
  readonly needsApi?: boolean
}

export interface Setup {
  /** File contents by path, readable only by root. */
  readonly files: Readonly<Record<string, string>>
  readonly programs: readonly Program[]
}

/** Where a server finds the etcd API of its own node. */
export interface DatastoreFiles {
  readonly url: string
  readonly caFile: string
  readonly certFile: string
  readonly keyFile: string
}

/** A certificate and its private key, as PEM. */
export interface KeyPair {
  readonly cert: string
  readonly key: string
}

export function nodeLabelOf({ node }: Machine): string {
  return `${NODE_LABEL}=${node}`
}

export function kubeconfigOf(server: string, ca: string, { cert, key }: KeyPair): object {
  const name = 'mycelium'
  const user = { 'client-certificate-data': base64Of(cert), 'client-key-data': base64Of(key) }
  return {
    apiVersion: 'v1',
    kind: 'Config',
    'current-context': name,
    clusters: [{ name, cluster: { server, 'certificate-authority-data': base64Of(ca) } }],
    users: [{ name, user }],
    contexts: [{ name, context: { cluster: name, user: name } }],
  }
}

/** Formats a value as JSON, which is also valid YAML. */
export function jsonOf(value: object): string {
  return `${JSON.stringify(value, undefined, 2)}\n`
}

declare function btoa(ascii: string): string
const base64Of = (pem: string): string => btoa(pem)
