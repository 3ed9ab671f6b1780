// Package explore tests minikafka explore on small programs in four languages: careless ones, correct ones, and correct
// ones on defective libraries.
package explore
