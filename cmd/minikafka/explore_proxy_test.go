package main

import (
	"strings"
	"testing"
)

func TestCallsBypassAnHTTPProxy(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		env  map[string]string
		want string
	}{
		{map[string]string{"no_proxy": "shop"}, ""},
		{map[string]string{"http_proxy": "proxy", "no_proxy": "*"}, ""},
		{map[string]string{"http_proxy": "proxy"}, "no_proxy=localhost,127.0.0.1 NO_PROXY=localhost,127.0.0.1"},
		{map[string]string{"ALL_PROXY": "proxy", "NO_PROXY": "shop"}, "no_proxy=shop,localhost,127.0.0.1 NO_PROXY=shop,localhost,127.0.0.1"},
	} {
		got := bypassProxy(func(name string) string { return c.env[name] })
		if strings.Join(got, " ") != c.want {
			t.Errorf("%v gives %q, want %q", c.env, got, c.want)
		}
	}
}
