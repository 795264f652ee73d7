import { request } from 'node:https'

const ANSWER_MS_MAX = 10_000
/** The statuses by which a proxy says that it does not reach the service. */
const GATEWAY_ERRORS = [502, 503, 504]

/** Returns true if the service behind a URL answers at this address, with any certificate. */
export function answersAt(address: string, url: string): Promise<boolean> {
  const { hostname: host, pathname: path } = new URL(url)
  const target = { host: address, servername: host, path, headers: { host }, method: 'HEAD' }
  const signal = AbortSignal.timeout(ANSWER_MS_MAX)
  return new Promise((resolve) => {
    request({ ...target, agent: false, rejectUnauthorized: false, signal }, (response) => {
      resolve(!GATEWAY_ERRORS.includes(response.statusCode ?? 0))
      response.destroy()
    })
      .on('error', () => resolve(false))
      .on('close', () => resolve(false))
      .end()
  })
}
