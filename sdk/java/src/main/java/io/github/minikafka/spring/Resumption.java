package io.github.minikafka.spring;

import io.github.minikafka.Minikafka;
import org.springframework.beans.factory.support.RootBeanDefinition;
import org.springframework.context.SmartLifecycle;

/**
 * Restarts destroyed brokers before all other beans of a context start. Spring 7 pauses a cached context, and resumes
 * it before any listener can get at its cluster.
 */
final class Resumption implements SmartLifecycle {
    private final Minikafka cluster;
    private volatile boolean running;

    private Resumption(Minikafka cluster) {
        this.cluster = cluster;
    }

    static RootBeanDefinition bean(Minikafka cluster) {
        RootBeanDefinition bean = new RootBeanDefinition(Resumption.class, () -> new Resumption(cluster));
        bean.setAutowireCandidate(false); // A test may inject its own SmartLifecycle by type.
        return bean;
    }

    @Override
    public int getPhase() {
        return Integer.MIN_VALUE;
    }

    @Override
    public void start() {
        try {
            BrokerBean.restartBrokers(cluster);
        } catch (AssertionError portIsTaken) {
            // Spring would only say that this bean has failed. Listener tries again, and reports what to do.
        }
        running = true;
    }

    @Override
    public void stop() {
        running = false;
    }

    @Override
    public boolean isRunning() {
        return running;
    }
}
