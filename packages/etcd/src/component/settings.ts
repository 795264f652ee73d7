import { isIP } from 'node:net'
import { type ConfigOf, textList } from '@mycelium/component'
import * as z from 'zod'

/**
 * Parses an address such as `127.0.0.1:2379` or `[::]:2379`. Returns undefined if it is invalid.
 */
export function addressOf(text: string): { host: string; port: number } | undefined {
  const [, inBrackets, plain, digits] =
    /^(?:\[([\da-f:.]+)\]|([\d.]+)):(\d{1,5})$/i.exec(text) ?? []
  const [host, port] = [inBrackets ?? plain ?? '', Number(digits)]
  return isIP(host) !== 0 && port <= 65_535 ? { host, port } : undefined
}

const isHost = (text: string): boolean =>
  (isIP(text) !== 0 && !text.includes('%')) || /^[a-z\d][a-z\d.-]{0,252}$/i.test(text)

export const ETCD_SHAPE = {
  /**
   * The address on which this node serves the etcd API, such as `0.0.0.0:2379`. Port 0 picks a free
   * port. If empty, the API is not served. See docs/how-to/etcd.md.
   */
  etcdListen: z
    .string()
    .refine((text) => text === '' || addressOf(text), 'must be like 127.0.0.1:2379 or [::]:2379')
    .default(''),
  /** Additional host names and addresses for the certificate of the etcd server. */
  etcdNames: textList(z.string().refine(isHost, 'must be a host name or an address'), 32).default(
    [],
  ),
}

export type EtcdConfig = ConfigOf<typeof ETCD_SHAPE>
