// Importing the types must add nothing to the global ones. This is compiled without Node's types, and not run.
import { Cluster } from 'minikafka'

export const close = (kafka: Cluster): Promise<void> => kafka.close()

// @ts-expect-error
export const key = Symbol.asyncDispose
