/** The API group of the custom resources, and the prefix of our labels and annotations. */
export const GROUP = 'mycelium.network'

/** An annotation that users set, and the label by which the operator finds its objects. */
export const SERVICE_TYPE: string = `${GROUP}/service-type`
/** A Service with this label, set to `true`, is published to the whole network. */
export const SPORE_LABEL: string = `${GROUP}/service-spore`
/** The Node label that names the network member which runs it. */
export const NODE_LABEL: string = `${GROUP}/node`

/** The pod and service ranges are K3s' defaults. Each machine gets a /24 of the pod range. */
export const POD_RANGE = '10.42.0.0/16'
export const SERVICE_RANGE = '10.43.0.0/16'
export const MACHINES_MAX = 254

/** The API server's port. On an agent, this loopback port forwards to a server. */
export const API_PORT = 6_443
export const KUBELET_PORT = 10_250
/** The admission webhook's port on each server's loopback. K3s uses 6444. */
export const ADMISSION_PORT = 6_446

/** The maximum size of a response or watch event: enough for a page of the largest objects. */
export const ANSWER_BYTES_MAX: number = 256 * 2 ** 20
