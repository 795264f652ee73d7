import { request } from 'node:https'
import { connect, type ConnectionOptions } from 'node:tls'
import { PROBE_PROTOCOL } from '@mycelium/vms'
import { HTTPS_PORT } from '../../core/model/site.ts'

const ANSWER_MS_MAX = 10_000
/** The statuses by which a proxy says that it does not reach the service. */
const GATEWAY_ERRORS = [502, 503, 504]

/** Returns true if the service behind a URL answers at this address, with any certificate. */
export function answersAt(address: string, url: string): Promise<boolean> {
  const { host, pathname: path } = new URL(url)
  const target = { ...endpointOf(address, url), path, headers: { host }, method: 'HEAD' }
  const signal = AbortSignal.timeout(ANSWER_MS_MAX)
  return new Promise((resolve) => {
    request({ ...target, agent: false, signal }, (response) => {
      resolve(!GATEWAY_ERRORS.includes(response.statusCode ?? 0))
      response.destroy()
    })
      .on('error', () => resolve(false))
      .on('close', () => resolve(false))
      .end()
  })
}

/** Returns true if this address completes a TLS handshake for a URL's name. */
export function shakesHandsAt(address: string, url: string): Promise<boolean> {
  return new Promise((resolve) => {
    const socket = connect(endpointOf(address, url), () => {
      resolve(true)
      socket.end()
    })
    socket.setTimeout(ANSWER_MS_MAX, () => socket.destroy())
    socket.on('error', () => {}).on('close', () => resolve(false))
    socket.resume()
  })
}

/** Any certificate will do, because nothing secret is sent and only the answer counts. */
function endpointOf(address: string, url: string): ConnectionOptions {
  const { hostname: servername, port } = new URL(url)
  const endpoint = { host: address, port: Number(port) || HTTPS_PORT, servername }
  // A server ignores the names that it does not know, as long as it knows one (RFC 7301).
  return { ...endpoint, rejectUnauthorized: false, ALPNProtocols: ['http/1.1', PROBE_PROTOCOL] }
}
