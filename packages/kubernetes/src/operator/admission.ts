/** A mutating webhook: it sees an object after it is decoded, and before it is validated. */
import { once } from 'node:events'
import type { IncomingMessage, ServerResponse } from 'node:http'
import { createServer } from 'node:https'
import type { AddressInfo } from 'node:net'
import { text } from 'node:stream/consumers'
import { GROUP, SERVICE_TYPE } from '../constants.ts'
import { type Annotated, defaultsOf } from '../core/annotated.ts'
import type { KubernetesObject } from '../core/objects.ts'

/** The maximum size of a review. It contains an object twice, and objects have up to 3 MiB. */
const REVIEW_BYTES_MAX = 8 * 2 ** 20
const CONNECTIONS_MAX = 256

export interface Admission extends AsyncDisposable {
  readonly port: number
}

/** Serves the webhook on loopback. It has no side effects, so it requires no client certificate. */
export async function serveAdmission(init: {
  readonly port: number
  readonly cert: string
  readonly key: string
}): Promise<Admission> {
  const server = createServer({ cert: init.cert, key: init.key }, (request, response) => {
    review(request, response).catch(() =>
      response.writeHead(400).end('the body is not an AdmissionReview'),
    )
  })
  server.maxConnections = CONNECTIONS_MAX
  await once(server.listen(init.port, '127.0.0.1'), 'listening')
  return {
    port: (server.address() as AddressInfo).port,
    [Symbol.asyncDispose]: async () => {
      server.close().closeAllConnections()
      await once(server, 'close')
    },
  }
}

async function review(request: IncomingMessage, response: ServerResponse): Promise<void> {
  if (!(Number(request.headers['content-length']) <= REVIEW_BYTES_MAX)) throw new RangeError()
  const { uid, object } = (
    JSON.parse(await text(request)) as { request: { uid: string; object: Annotated } }
  ).request
  const patch = Buffer.from(JSON.stringify(defaultsOf(object))).toString('base64')
  const answer = {
    apiVersion: 'admission.k8s.io/v1',
    kind: 'AdmissionReview',
    response: { uid, allowed: true, patchType: 'JSONPatch', patch },
  }
  response.setHeader('content-type', 'application/json').end(JSON.stringify(answer))
}

/**
 * Returns the webhook's registration. Each API server calls its own machine, for annotated
 * workloads only.
 */
export function admissionConfiguration(port: number, authority: string): KubernetesObject {
  const annotation = `object.metadata.?annotations[?'${SERVICE_TYPE}']`
  const expression = `${annotation}.orValue('') == 'endomycete'`
  return {
    apiVersion: 'admissionregistration.k8s.io/v1',
    kind: 'MutatingWebhookConfiguration',
    metadata: { name: 'mycelium' },
    webhooks: [
      {
        name: `defaults.${GROUP}`,
        admissionReviewVersions: ['v1'],
        sideEffects: 'None',
        clientConfig: { url: `https://127.0.0.1:${port}/`, caBundle: btoa(authority) },
        matchConditions: [{ name: 'is-endomycete', expression }],
        rules: [
          {
            apiGroups: ['apps'],
            apiVersions: ['v1'],
            resources: ['statefulsets', 'deployments'],
            operations: ['CREATE', 'UPDATE'],
          },
        ],
      },
    ],
  }
}
