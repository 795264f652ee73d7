import { once } from 'node:events'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { json } from 'node:stream/consumers'
import type { Alert } from '../core/alert-count.ts'
import { type ClientEvent, type ClientTarget, WeekClient } from '../drill/week/client.ts'
import { aborted, tellParent, untilParentGone } from './parent.ts'

export type LaptopCommand =
  | { readonly type: 'use'; readonly target: ClientTarget }
  | { readonly type: 'read-rows' }

export type LaptopEvent =
  | ClientEvent
  /** The port of the webhook. */
  | { readonly type: 'listening'; readonly port: number }
  | { readonly type: 'alert'; readonly alert: Alert }

/** Runs the client of `drill week` and a receiver of alerts, until the parent ends. */
export async function runWeekClient(signal: AbortSignal): Promise<number> {
  const ended = untilParentGone(signal)
  const tell = (event: LaptopEvent): void => tellParent(event)
  const webhook = createServer((request, response) => {
    json(request).then(
      (alert) => response.end(() => tell({ type: 'alert', alert: alert as Alert })),
      () => response.destroy(), // the sender has lost power
    )
  })
  let client: WeekClient | undefined
  process.on('message', (command: LaptopCommand) => {
    if (command.type === 'read-rows') client?.requestRows()
    else if (client) client.target = command.target
    else {
      client = new WeekClient(command.target, tell, ended)
      client.run().catch(() => {}) // it has ended
    }
  })
  await once(webhook.listen(0), 'listening')
  tell({ type: 'listening', port: (webhook.address() as AddressInfo).port })
  await aborted(ended)
  webhook.close().closeAllConnections()
  return 0
}
