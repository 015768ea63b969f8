package firstrun

import (
	"fmt"
	"strings"
	"testing"

	"alsbot/internal/setup/firstconfig"
)

func TestTimesToPatch(t *testing.T) {
	for answer, want := range map[string]string{"Thu 03:00": "0 3 * * Thu", "saturdays at 11:30 pm": "30 23 * * sat",
		"thursday 4am": "0 4 * * thu",
		`"0 3 * * *"`:  "0 3 * * *", "never": "", "* 3 * * Thu": "refused", "0 3,15 * * Thu": "refused", "Thu 25:00": "refused",
		"yes": "refused"} {
		got, err := cronOf(answer)
		if err != nil {
			got = "refused"
		}
		if got != want {
			t.Errorf("%s is %q, and should be %q: %v", answer, got, want, err)
		}
	}
}

func TestThePasswordOfAMailServerStaysOutOfTheAnswers(t *testing.T) {
	t.Setenv("SMTP_PASSWORD", "s/e@same")
	s := Setup{secrets: map[firstconfig.SecretFile]string{}}
	err := s.useMail(t.Context(), "ann+ops@example.com", "bot@example.com@smtp.example.com:465")
	const want = "smtps://bot%40example.com:s%2Fe%40same@smtp.example.com:465/?from=bot@example.com&to=ann%2Bops@example.com"
	if got := s.secrets[firstconfig.OfMail]; err != nil || got != want || strings.Contains(fmt.Sprint(s.answers), "same") {
		t.Errorf("the URL is %s, and the answers are %v: %v", got, s.answers, err)
	}
	if _, err := mailURL("ann@example.com", "bot:sesame@smtp.example.com"); err == nil || strings.Contains(err.Error(), "sesame") {
		t.Errorf("a password in the server's name gives: %v", err)
	}
}
