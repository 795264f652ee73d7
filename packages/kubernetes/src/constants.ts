/** Of the custom resources, and before each label and annotation of ours. */
export const GROUP = 'mycelium.network'

/** An annotation that users set, and a label by which the operator finds what it tends. */
export const SERVICE_TYPE: string = `${GROUP}/service-type`
/** A Service with this label, set to `true`, is published to the whole network. */
export const SPORE_LABEL: string = `${GROUP}/service-spore`
/** On a Node: the member that runs it. */
export const NODE_LABEL: string = `${GROUP}/node`

/** Those of K3s. A machine has a /24 of the first. */
export const POD_RANGE = '10.42.0.0/16'
export const SERVICE_RANGE = '10.43.0.0/16'
export const MACHINES_MAX = 254

/** On a server the API listens here; on an agent it leads to a server, from loopback. */
export const API_PORT = 6_443
export const KUBELET_PORT = 10_250
/** Loopback of each server. K3s has 6444. */
export const ADMISSION_PORT = 6_446

/** Of an answer, or one event of a watch: a page of the largest objects that there are. */
export const ANSWER_BYTES_MAX: number = 256 * 2 ** 20
