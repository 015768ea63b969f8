package grammar_test

import (
	"errors"
	"fmt"

	"alsbot/internal/model"
	"alsbot/internal/ops"
	"alsbot/internal/ops/grammar"
)

func ExampleParse() {
	req, err := grammar.Parse(`patch install dea-memory --no-restart --reason "ticket 4711" @prod`, ops.Operations)
	fmt.Println(req.Operation, req.Args, req.Has("no-restart"), req.Cluster, err)
	fmt.Println(req.Command())

	var refusal *model.Refusal
	_, err = grammar.Parse("patch instal @prod", ops.Operations)
	fmt.Println(errors.As(err, &refusal), err)
	// Output:
	// patch install [dea-memory] true prod <nil>
	// patch install dea-memory --no-restart --reason "ticket 4711" @prod
	// true there is no command `patch instal`. Did you mean `patch install @prod`, `patch reinstall @prod`?
}
