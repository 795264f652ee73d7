import { serveWeb, type WebServiceInit } from '../drill/web-service.ts'
import { tellParent, untilParentGone } from './parent.ts'

/** Runs a drill's web service until the parent is gone. */
export async function runWebService(init: WebServiceInit, signal: AbortSignal): Promise<number> {
  const isReady = (): void => tellParent({ type: 'ready' })
  await serveWeb(init, { signal: untilParentGone(signal), isReady })
  return 0
}
