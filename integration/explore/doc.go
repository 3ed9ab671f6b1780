// Package explore tests minikafka explore on small programs in four languages (careless ones, correct ones, and correct
// ones on defective libraries), on services that are built with frameworks, and on the recipes of docs/EXPLORE.md.
package explore
