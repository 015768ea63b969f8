package view

// These private functions have tests of their own.
var (
	AbbreviateList = abbreviateList
	Cut            = cut
	DivideRoom     = divideRoom
	Preformatted   = preformatted
)
