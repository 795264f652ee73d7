/**
 * Calls a plugin as a kubelet does, with the field numbers of csi.proto and `pluginregistration`.
 */
import { bool, int64, message, type Message, string } from '@mycelium/grpc'
import { callGrpc } from '@mycelium/test-support/grpc-call'

const Empty = message({})
const capability = message({
  mount: [2, message({ type: [1, string], flags: [2, string, 'repeated'] })],
  access: [3, message({ mode: [1, int64] })],
})
const Stage = message({ id: [1, string], staging: [3, string], capability: [4, capability] })
const Publish = message({
  id: [1, string],
  staging: [3, string],
  target: [4, string],
  capability: [5, capability],
  readonly: [6, bool],
})
const At = message({
  id: [1, string],
  path: [2, string],
  range: [3, message({ bytes: [1, int64] })],
})
const Usage = message({ usage: [1, message({ total: [2, int64], unit: [4, int64] }), 'repeated'] })
const Info = message({ type: [1, string], name: [2, string], endpoint: [3, string] })

export class Kubelet {
  readonly #folder: string
  readonly #id: string
  readonly staging: string
  #endpoint = ''

  /** @param id - the id of the only volume that it uses */
  constructor(folder: string, id: string) {
    this.#folder = folder
    this.#id = id
    this.staging = `${folder}/plugins/${id}/global mount`
  }

  /** Returns the path at which the volume is mounted for a pod. */
  of(pod: string): string {
    return `${this.#folder}/pods/${pod}`
  }

  async register(): Promise<string> {
    const ask = (method: string, request: Buffer): Promise<Buffer> =>
      callGrpc(
        `${this.#folder}/plugins_registry/mycelium.sock`,
        `/pluginregistration.Registration/${method}`,
        request,
      )
    const { type, name, endpoint } = Info.decode(await ask('GetInfo', Empty.encode({})))
    this.#endpoint = endpoint
    const node = Info.decode(await this.#node('GetInfo', Empty, {})).type
    await ask('NotifyRegistrationStatus', message({ is: [1, bool] }).encode({ is: true }))
    return `${type} ${name} ${node}`
  }

  async stage({ id = this.#id, flags = ['noatime'], mode = 1 } = {}): Promise<void> {
    const capability = { mount: { type: 'ext4', flags }, access: { mode } }
    await this.#node('StageVolume', Stage, { id, staging: this.staging, capability })
  }

  async publish(pod: string, readonly = false): Promise<void> {
    const where = { id: this.#id, staging: this.staging, target: this.of(pod) }
    await this.#node('PublishVolume', Publish, { ...where, capability: { mount: {} }, readonly })
  }

  async unpublish(pod: string): Promise<void> {
    await this.#node('UnpublishVolume', At, { id: this.#id, path: this.of(pod) })
  }

  async unstage(): Promise<void> {
    await this.#node('UnstageVolume', At, { id: this.#id, path: this.staging })
  }

  async expand(bytes: number): Promise<void> {
    await this.#node('ExpandVolume', At, { id: this.#id, path: this.staging, range: { bytes } })
  }

  async totalBytes(pod: string): Promise<number> {
    const stats = await this.#node('GetVolumeStats', At, { id: this.#id, path: this.of(pod) })
    return Usage.decode(stats).usage.find(({ unit }) => unit === 1)?.total ?? 0
  }

  #node<Request>(
    method: string,
    kind: Message<unknown, Request>,
    request: Request,
  ): Promise<Buffer> {
    return callGrpc(this.#endpoint, `/csi.v1.Node/Node${method}`, kind.encode(request))
  }
}
